// GET returns the cached datum that has a tag, and DELETE expires that tag.
import { revalidateTag, unstable_cache, unstable_cacheTag } from "next/cache";
import { edition } from "../../../edition.js";

async function local() {
  "use cache";
  unstable_cacheTag("local");
  return edition();
}

async function remote() {
  "use cache: remote";
  unstable_cacheTag("remote");
  return edition();
}

const sources = { local, remote, data: unstable_cache(edition, [], { tags: ["data"] }) };

export async function GET(_request, { params }) {
  return new Response(await sources[(await params).name]());
}

export async function DELETE(_request, { params }) {
  revalidateTag((await params).name, { expire: 0 });
  return new Response();
}
