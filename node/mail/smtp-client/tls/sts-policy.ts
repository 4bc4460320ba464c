/** Parses and evaluates MTA-STS policies (RFC 8461). Pure. */

export interface StsPolicy {
  readonly mode: 'enforce' | 'testing' | 'none';
  readonly maxAgeS: number;
  /** The allowed MX hosts, in lower case. A leading `*.` matches one label. */
  readonly mx: readonly string[];
}

const MAX_AGE_LIMIT_S = 31_557_600; // RFC 8461 §3.2: about a year.

/** The id in the TXT records of `_mta-sts.<domain>` (§3.1); null if the domain has no policy. */
export function parseStsId(records: readonly (readonly string[])[]): string | null {
  const texts = records.map((parts) => parts.join('')).filter((text) => /^v=STSv1\s*;/.test(text));
  const [text] = texts;
  if (text === undefined || texts.length > 1) return null;
  return /;\s*id\s*=\s*([A-Za-z0-9]{1,32})\s*(?:;|$)/.exec(text)?.[1] ?? null;
}

/** Parses a policy file (§3.2). Returns null if it is invalid, which is treated as no policy. */
export function parseStsPolicy(text: string): StsPolicy | null {
  const fields = new Map<string, string>();
  const mx: string[] = [];
  for (const line of text.split(/\r?\n/)) {
    const [, key = '', value = ''] = /^([A-Za-z0-9][\w.-]*)\s*:\s*(.*)$/s.exec(line.trim()) ?? [];
    if (key === 'mx') mx.push(value.toLowerCase());
    else if (key !== '' && !fields.has(key)) fields.set(key, value); // The first occurrence of a field wins.
  }
  const mode = fields.get('mode');
  const maxAge = fields.get('max_age') ?? '';
  if (fields.get('version') !== 'STSv1' || !/^\d{1,10}$/.test(maxAge)) return null;
  if (mode !== 'enforce' && mode !== 'testing' && mode !== 'none') return null;
  if (mode !== 'none' && mx.length === 0) return null;
  return { mode, maxAgeS: Math.min(Number(maxAge), MAX_AGE_LIMIT_S), mx };
}

/** Whether the policy allows this MX host (§4.1). */
export function isAllowedMx({ mx }: Pick<StsPolicy, 'mx'>, host: string): boolean {
  const name = host.toLowerCase().replace(/\.$/, '');
  return mx.some((pattern) =>
    pattern.startsWith('*.') ? name.replace(/^[^.]+/, '*') === pattern : name === pattern,
  );
}
