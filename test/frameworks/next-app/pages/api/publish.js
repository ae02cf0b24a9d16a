// On-demand revalidation in the Pages Router.
export default async function publish(_request, response) {
  await response.revalidate("/draft");
  response.end();
}
