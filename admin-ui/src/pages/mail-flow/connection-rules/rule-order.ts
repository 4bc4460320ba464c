/** Orders connection rules. Only the first matching rule applies. */

const CONDITIONS = ['peers', 'listeners', 'localAddresses', 'localPorts'] as const;

type Conditions = {
  readonly [Key in (typeof CONDITIONS)[number]]?: readonly (string | number)[] | undefined;
};

/** The address family and the prefix's bits, such as `4:00001010` for 10.0.0.0/8. Null if the text is not an address or a range. */
function toPrefixBits(range: string): string | null {
  const [address = '', length] = range.split('/');
  const toBits = (parts: readonly string[], radix: number, width: number): string =>
    parts
      .map((part) => Number.parseInt(part, radix).toString(2).padStart(width, '0'))
      .join('')
      .slice(0, Number(length ?? 128));
  if (/^\d+(?:\.\d+){3}$/.test(address)) return `4:${toBits(address.split('.'), 10, 8)}`;
  if (!URL.canParse(`http://[${address}]/`)) return null;
  const halves = new URL(`http://[${address}]/`).hostname.slice(1, -1).split('::');
  const [head = [], tail = []] = halves.map((half) => half.split(':').filter(Boolean));
  return `6:${toBits([...head, ...Array<string>(8 - head.length - tail.length).fill('0'), ...tail], 16, 16)}`;
}

function contains(wider: string | number, item: string | number): boolean {
  const outer = toPrefixBits(String(wider));
  const inner = toPrefixBits(String(item));
  return outer && inner ? inner.startsWith(outer) : wider === item;
}

/** Whether `earlier` matches every connection that `rule` matches. */
export const shadows = (earlier: Conditions, rule: Conditions): boolean =>
  CONDITIONS.every((key) => {
    const wider = earlier[key];
    return wider === undefined || rule[key]?.every((item) => wider.some((range) => contains(range, item)));
  });

/** Places a rule before any rule that would shadow it. A client-specific rule goes first, after narrower ones. */
export function findInsertPosition(rule: Conditions, others: readonly Conditions[]): number {
  const shadowingIndex = others.findIndex((other) => shadows(other, rule));
  const candidates = shadowingIndex < 0 ? others : others.slice(0, shadowingIndex);
  const { peers } = rule;
  if (!peers) return candidates.length;
  const isNarrower = (item: string | number): boolean =>
    peers.some((range) => contains(range, item) && !contains(item, range));
  return candidates.findLastIndex((other) => other.peers?.some(isNarrower)) + 1;
}
