/** Orders connection rules. Only the first matching rule applies. */

const CONDITIONS = ['peers', 'listeners', 'localAddresses', 'localPorts'] as const;

type Conditions = {
  readonly [Key in (typeof CONDITIONS)[number]]?: readonly (string | number)[] | undefined;
};

const IPV6_GROUPS = 8;

const toBits = (number: number, width: number): string => number.toString(2).padStart(width, '0');

/** Expands `::`. Returns null if the text is not an IPv6 address. */
function parseIpv6Groups(address: string): number[] | null {
  const url = `http://[${address}]/`;
  if (!URL.canParse(url)) return null;
  const halves = new URL(url).hostname.slice(1, -1).split('::');
  const [head = [], tail = []] = halves.map((half) => half.split(':').filter(Boolean));
  const zeros = Array<string>(IPV6_GROUPS - head.length - tail.length).fill('0');
  return [...head, ...zeros, ...tail].map((group) => Number.parseInt(group, 16));
}

/** The address family and the prefix's bits, such as `4:00001010` for 10.0.0.0/8. Null if the text is not an address or a range. */
function toPrefixBits(range: string): string | null {
  const [address = '', prefixLength = '128'] = range.split('/');
  const prefixOf = (parts: readonly string[]): string => parts.join('').slice(0, Number(prefixLength));
  if (/^\d+(?:\.\d+){3}$/.test(address))
    return `4:${prefixOf(address.split('.').map((byte) => toBits(Number(byte), 8)))}`;
  const groups = parseIpv6Groups(address);
  return groups && `6:${prefixOf(groups.map((group) => toBits(group, 16)))}`;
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
