/** Keeps a value that is built from a live setting, such as a table or a cache, in step with that setting. */

/** The returned function builds the value on first use, and again whenever `readSource` returns another object. */
export function derived<Source, Value>(
  readSource: () => Source,
  build: (source: Source) => Value,
): () => Value {
  let latest: { readonly source: Source; readonly value: Value } | null = null;
  return () => {
    const source = readSource();
    if (latest === null || latest.source !== source) latest = { source, value: build(source) };
    return latest.value;
  };
}
