/** Memoises a function by lower-case address, so that a scan of all certificates or keys computes it once per address. */
export function perAddress<T>(find: (address: string) => T): (address: string) => T {
  const found = new Map<string, T>();
  return (input) => {
    const address = input.toLowerCase();
    if (!found.has(address)) found.set(address, find(address));
    return found.get(address) as T;
  };
}
