/** Parses JSON, returning null if it is malformed. The caller validates the result. */
export function parseJsonOrNull(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
