/** The name of the rule that a message trace links to, from the URL's fragment. */

export function getLinkedRule(): string | undefined {
  if (!location.hash.startsWith('#rule')) return undefined;
  try {
    return decodeURIComponent(location.hash).slice('#rule:'.length);
  } catch {
    return location.hash.slice('#rule:'.length); // The name contains a percent sign.
  }
}
