/** For a walk over all certificates or keys: what depends on all of one address is worked out once, not once for each of them. */
export function perAddress<T>(find: (address: string) => T): (address: string) => T {
  const found = new Map<string, T>();
  return (written) => {
    const address = written.toLowerCase();
    if (!found.has(address)) found.set(address, find(address));
    return found.get(address) as T;
  };
}
