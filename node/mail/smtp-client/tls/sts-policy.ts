/**
 * What a domain demands of the way to its mail servers: MTA-STS, RFC 8461. Reading and judging only. Pure.
 */

export interface StsPolicy {
  readonly mode: 'enforce' | 'testing' | 'none';
  readonly maxAgeS: number;
  /** Names of the mail servers, lower case; `*.` in front stands for one label. */
  readonly mx: readonly string[];
}

const MAX_AGE_S_MAX = 31_557_600; // RFC 8461 §3.2: about a year.

/** The id in the TXT records of `_mta-sts.<domain>` (§3.1); null: the domain has no policy. */
export function stsIdIn(records: readonly (readonly string[])[]): string | null {
  const texts = records.map((parts) => parts.join('')).filter((text) => /^v=STSv1\s*;/.test(text));
  const [text] = texts;
  if (text === undefined || texts.length > 1) return null;
  return /;\s*id\s*=\s*([A-Za-z0-9]{1,32})\s*(?:;|$)/.exec(text)?.[1] ?? null;
}

/** A policy file (§3.2); null: not valid, which is as if there were none. */
export function parseStsPolicy(text: string): StsPolicy | null {
  const fields = new Map<string, string>();
  const mx: string[] = [];
  for (const line of text.split(/\r?\n/)) {
    const [, key = '', value = ''] = /^\s*([A-Za-z0-9][\w.-]*)\s*:\s*(.*?)\s*$/.exec(line) ?? [];
    if (key === 'mx') mx.push(value.toLowerCase());
    else if (key !== '' && !fields.has(key)) fields.set(key, value); // Of a repeated field the first counts.
  }
  const mode = fields.get('mode');
  const maxAge = fields.get('max_age') ?? '';
  if (fields.get('version') !== 'STSv1' || !/^\d{1,10}$/.test(maxAge)) return null;
  if (mode !== 'enforce' && mode !== 'testing' && mode !== 'none') return null;
  if (mode !== 'none' && mx.length === 0) return null;
  return { mode, maxAgeS: Math.min(Number(maxAge), MAX_AGE_S_MAX), mx };
}

/** May mail go to this MX host (§4.1)? */
export function isAllowedMx({ mx }: Pick<StsPolicy, 'mx'>, host: string): boolean {
  const name = host.toLowerCase().replace(/\.$/, '');
  return mx.some((pattern) =>
    pattern.startsWith('*.') ? name.replace(/^[^.]+/, '*') === pattern : name === pattern,
  );
}
