/**
 * Parses the arguments of MAIL FROM and RCPT TO, or returns the reply that rejects them. Pure.
 *
 * Covers RFC 5321 §4.1.1.2–3 and §4.1.2, SIZE (1870), BODY (6152, 3030), SMTPUTF8 (6531), DSN (3461), REQUIRETLS (8689)
 * and TRANSID (1845). Recipient addresses are parsed strictly, because they select policy and keys; sender addresses
 * more leniently.
 */

import { parseMailbox } from '#domain/formats/address/address.ts';
import type { Envelope, EnvelopeRecipient } from '#domain/formats/smtp/envelope.ts';
import { parseSenderPath, stripSourceRoute } from '#domain/mail/sender-path.ts';
import type { ServerCapabilities } from './ehlo-extensions.ts';
import { REPLIES, type Reply } from './replies.ts';

export type Sender = Omit<Envelope, 'recipients'> & {
  readonly declaredBytes: number;
  /** RFC 1845. */
  readonly transactionId?: string;
};

type Parsed<T> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly reply: Reply };
type EsmtpParameters = ReadonlyMap<string, string | null>;

const ENVID_CHARS_MAX = 100; // RFC 3461 §4.4
const ORCPT_CHARS_MAX = 500; // RFC 3461 §4.2
const MAIL_PARAMETERS = ['SIZE', 'BODY', 'SMTPUTF8', 'RET', 'ENVID', 'TRANSID'];
/** RFC 1845 §2: `local@domain`, both dot-separated atoms. */
const TRANSACTION_ID =
  /^<(?=.{3,78}>$)[\w!#$%&'*+`{|}~^-]+(?:\.[\w!#$%&'*+`{|}~^-]+)*@[\w!#$%&'*+`{|}~^-]+(?:\.[\w!#$%&'*+`{|}~^-]+)*>$/;
const NOTIFY_VALUES = ['NEVER', 'SUCCESS', 'FAILURE', 'DELAY'] as const;
const BODIES: readonly Envelope['body'][] = ['7BIT', '8BITMIME', 'BINARYMIME'];

const reject = (reply: Reply): { readonly ok: false; readonly reply: Reply } => ({ ok: false, reply });

/** `text` is everything after `MAIL`. */
export function parseMail(
  text: string,
  capabilities: Pick<ServerCapabilities, 'requireTls'>,
): Parsed<Sender> {
  const split = splitPath(text, /^ FROM:/i);
  if (split === null) return reject(REPLIES.senderSyntax);
  const supported = capabilities.requireTls ? [...MAIL_PARAMETERS, 'REQUIRETLS'] : MAIL_PARAMETERS;
  const parameters = readParameters(split.rest, supported);
  if ('code' in parameters) return reject(parameters);
  const smtpUtf8 = parameters.has('SMTPUTF8');
  const sender = split.path === '' ? null : readSender(split.path, smtpUtf8);
  if (sender !== null && typeof sender !== 'string') return reject(sender);

  const size = parameters.get('SIZE');
  const body = (parameters.get('BODY') ?? '7BIT').toUpperCase() as Envelope['body'];
  const ret = parameters.get('RET')?.toUpperCase();
  const envid = parameters.has('ENVID') ? readXtext(parameters.get('ENVID')!, ENVID_CHARS_MAX) : undefined;
  const requireTls = parameters.has('REQUIRETLS');
  const transactionId = parameters.get('TRANSID') ?? '';
  const isInvalid =
    (smtpUtf8 && parameters.get('SMTPUTF8') !== null) ||
    (requireTls && parameters.get('REQUIRETLS') !== null) ||
    (parameters.has('TRANSID') && !TRANSACTION_ID.test(transactionId)) ||
    (parameters.has('SIZE') && !/^\d{1,20}$/.test(size ?? '')) ||
    parameters.get('BODY') === null ||
    !BODIES.includes(body) ||
    (parameters.has('RET') && ret !== 'FULL' && ret !== 'HDRS') ||
    envid === null;
  if (isInvalid) return reject(REPLIES.syntax);
  const dsn = { ...(ret && { ret: ret as 'FULL' | 'HDRS' }), ...(envid && { envid }) };
  const value = { sender, body, smtpUtf8, requireTls, dsn, declaredBytes: Number(size ?? 0) };
  return { ok: true, value: transactionId === '' ? value : { ...value, transactionId } };
}

/** `text` is everything after `RCPT`. A bare `postmaster` is qualified with `hostname` (RFC 5321 §4.5.1). */
export function parseRecipient(text: string, smtpUtf8: boolean, hostname: string): Parsed<EnvelopeRecipient> {
  const split = splitPath(text, /^ TO:/i);
  if (split === null || split.path === '') return reject(REPLIES.recipientSyntax);
  const parameters = readParameters(split.rest, ['NOTIFY', 'ORCPT']);
  if ('code' in parameters) return reject(parameters);
  const path = /^postmaster$/i.test(split.path) ? `${split.path}@${hostname}` : split.path;
  const address = readRecipient(path, smtpUtf8);
  if (typeof address !== 'string') return reject(address);
  const notify = parameters.has('NOTIFY') ? readNotify(parameters.get('NOTIFY')!) : undefined;
  const orcpt = parameters.has('ORCPT') ? readOrcpt(parameters.get('ORCPT')!) : undefined;
  if (notify === null || orcpt === null) return reject(REPLIES.syntax);
  return { ok: true, value: { address, ...(notify && { notify }), ...(orcpt && { orcpt }) } };
}

/** Splits ` FROM:<path> rest`. Space after the colon violates RFC 5321, but is common and unambiguous. */
function splitPath(text: string, keyword: RegExp): { path: string; rest: string } | null {
  const match = keyword.exec(text);
  if (match === null) return null;
  const path = text.slice(match[0].length).replace(/^ +/, '');
  if (!path.startsWith('<')) return null;
  let isQuoted = false;
  for (let i = 1; i < path.length; i += 1) {
    if (isQuoted && path[i] === '\\') i += 1;
    else if (path[i] === '"') isQuoted = !isQuoted;
    else if (path[i] === '>' && !isQuoted) {
      const rest = path.slice(i + 1);
      return rest === '' || rest.startsWith(' ') ? { path: path.slice(1, i), rest } : null;
    }
  }
  return null;
}

function readSender(path: string, smtpUtf8: boolean): string | Reply {
  const parsed = parseSenderPath(path);
  if (!parsed.ok) return REPLIES.senderSyntax;
  return needsUtf8(path, smtpUtf8) ? REPLIES.utf8NotDeclared : parsed.address;
}

function readRecipient(path: string, smtpUtf8: boolean): string | Reply {
  const parsed = parseMailbox(stripSourceRoute(path));
  if (!parsed.ok) return REPLIES.recipientSyntax;
  return needsUtf8(path, smtpUtf8) ? REPLIES.utf8NotDeclared : parsed.address.text;
}

/** RFC 6531 §3.5 */
function needsUtf8(path: string, smtpUtf8: boolean): boolean {
  return !smtpUtf8 && /[^\x00-\x7f]/.test(path);
}

/** RFC 5321 §4.1.2 `esmtp-param`; each at most once. */
function readParameters(text: string, supported: readonly string[]): EsmtpParameters | Reply {
  const parameters = new Map<string, string | null>();
  for (const word of text.split(' ')) {
    if (word === '') continue;
    const match = /^([a-z0-9][a-z0-9-]*)(?:=([\x21-\x3c\x3e-\x7e\u0080-\u{10ffff}]+))?$/iu.exec(word);
    if (match === null) return REPLIES.syntax;
    const name = match[1]!.toUpperCase();
    if (!supported.includes(name)) return REPLIES.unknownParameter;
    if (parameters.has(name)) return REPLIES.syntax;
    parameters.set(name, match[2] ?? null);
  }
  return parameters;
}

/** RFC 3461 §4.1 */
function readNotify(text: string | null): EnvelopeRecipient['notify'] | null {
  const keywords = (text ?? '').toUpperCase().split(',');
  const values = NOTIFY_VALUES.filter((word) => keywords.includes(word));
  if (values.length !== keywords.length) return null; // Unknown, empty or repeated.
  return values.includes('NEVER') && values.length > 1 ? null : values;
}

/** RFC 3461 §4.2: `addr-type ";" xtext`. */
function readOrcpt(text: string | null): string | null {
  const match = /^([a-z0-9-]+);(.+)$/i.exec(text ?? '');
  const address = match && readXtext(match[2]!, ORCPT_CHARS_MAX);
  return address ? `${match[1]!.toLowerCase()};${address}` : null;
}

/** Decodes `xtext` (RFC 3461 §4), rejecting control characters. Exchange writes the hex digits in lower case. */
function readXtext(text: string | null, charsMax: number): string | null {
  if (text === null || text.length > charsMax || /\+(?![2-7][0-9A-F])|\+7F/i.test(text)) return null;
  return text.replace(/\+([0-9A-F]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
}

const AUTH_PARAMETER = /^(MAIL FROM: *<(?:"(?:[^"\\]|\\.)*"|[^">])*>(?: \S+)*?) AUTH=\S+/i;

/** RFC 4954 §5: the parameter is ignored. As in Postfix, also where AUTH is not offered: relays send it regardless. */
export const withoutAuthParameter = (command: Buffer): Buffer =>
  Buffer.from(command.toString('latin1').replace(AUTH_PARAMETER, '$1'), 'latin1');
