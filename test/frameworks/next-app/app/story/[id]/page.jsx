import { unstable_cache } from "next/cache";
import { edition } from "../../../edition.js";

export const generateStaticParams = () => [{ id: "built" }];

export default async function Story({ params }) {
  const { id } = await params;
  return <main>{await unstable_cache(edition, [id], { tags: [id] })()}</main>;
}
