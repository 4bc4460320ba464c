/** Memoises a function by lower-case address, so that a scan of all certificates or keys computes it once per address. */
export function memoiseByAddress<T>(compute: (address: string) => T): (address: string) => T {
  const cache = new Map<string, T>();
  return (input) => {
    const address = input.toLowerCase();
    if (!cache.has(address)) cache.set(address, compute(address));
    return cache.get(address) as T;
  };
}
