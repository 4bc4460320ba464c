/**
 * Normalises command lines. MAIL and RCPT commands of old devices and scripts are rewritten into RFC 5321 syntax; Postfix accepts
 * the same forms unless `strict_rfc821_envelopes` is set. The rewrite precedes every check, so all of them see the same address. Pure.
 */
const SPACE = 0x20;
const TAB = 0x09;
const QUOTED = String.raw`"(?:[^"\\]|\\.)*"`;
const KEYWORD = /^(MAIL +FROM|RCPT +TO) *: */i;
/** `<address>`, `Name <address>`, `<Name <address>>`. A name has no `=`: that would be a parameter. */
const BRACKETED = new RegExp(`^<?(?:${QUOTED}|[^<>"=])*<((?:${QUOTED}|[^<>"])*)>>?( .*)?$`);
const BARE = new RegExp(`^((?:${QUOTED}|[^ <>"])+)( .*)?$`);

export const isPathCommand = (line: Buffer): boolean =>
  /^(?:MAIL|RCPT)[ \t]/i.test(line.toString('latin1', 0, 'MAIL '.length));

/** `domain` completes an address that has none. A line that matches no known form is left for the parser to reject. */
export function withStandardPath(line: Buffer, domain: string): Buffer {
  const text = line.toString('latin1').replaceAll('\t', ' ');
  const [prefix, keyword] = KEYWORD.exec(text) ?? [];
  if (prefix === undefined || keyword === undefined) return line;
  const rest = text.slice(prefix.length);
  const [, rawAddress, parameters = ''] = BRACKETED.exec(rest) ?? BARE.exec(rest) ?? [];
  if (rawAddress === undefined) return line;
  const address = rawAddress.replace(/^ +| +$/g, '');
  // RFC 5321 §4.5.1: the recipient `postmaster` needs no domain.
  const isComplete =
    address === '' || address.includes('@') || /^RCPT.* postmaster$/i.test(`${keyword} ${address}`);
  const path = isComplete ? address : `${address}@${domain}`;
  return Buffer.from(`${keyword.replace(/ +/, ' ')}:<${path}>${parameters}`, 'latin1');
}

/** Trailing white space in a command line is tolerated (RFC 5321 §4.1.1). */
export function withoutTrailingSpace(line: Buffer): Buffer {
  let end = line.length;
  while (end > 0 && (line[end - 1] === SPACE || line[end - 1] === TAB)) end -= 1;
  return line.subarray(0, end);
}

export function parseHeloName(command: Buffer): string {
  return command.toString('utf8').slice('HELO'.length).trim();
}
