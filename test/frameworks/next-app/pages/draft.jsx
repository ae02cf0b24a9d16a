import { edition } from "../edition.js";

export async function getStaticProps() {
  const text = await edition();
  return { revalidate: 3600, ...(text === "edition-0" ? { notFound: true } : { props: { text } }) };
}

export default function Draft({ text }) {
  return <main>{text}</main>;
}
