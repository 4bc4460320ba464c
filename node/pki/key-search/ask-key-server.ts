/** Servers of OpenPGP keys: HKP (draft-ietf-openpgp-hkp) and the verifying ones as keys.openpgp.org (VKS). */
import {
  ANSWER_BYTES_MAX,
  type Asking,
  badStatus,
  failed,
  isWebPage,
  nothing,
  openPgpFile,
  type SourceAnswer,
} from './answer.ts';

const HKP_PORT = 11_371;

interface Server {
  readonly server: string;
  /** PEM, or null. */
  readonly authority: string | null;
}

export function askHkp(server: Server, asking: Asking): Promise<SourceAnswer> {
  const { address, fingerprint } = asking;
  const search = fingerprint ? `0x${fingerprint.toUpperCase()}` : encodeURIComponent(address);
  const query = `op=get&options=mr&exact=on&search=${search}`;
  return ask(`${webAddress(server.server)}/pks/lookup?${query}`, server, asking);
}

export function askVerifyingServer(server: Server, asking: Asking): Promise<SourceAnswer> {
  const { address, fingerprint } = asking;
  const path = fingerprint
    ? `by-fingerprint/${fingerprint.toUpperCase()}`
    : `by-email/${encodeURIComponent(address)}`;
  return ask(`${webAddress(server.server)}/vks/v1/${path}`, server, asking);
}

async function ask(url: string, { authority }: Server, asking: Asking): Promise<SourceAnswer> {
  const end = await asking.fetch.exchange({
    method: 'GET',
    url,
    headers: {},
    trust: authority ?? undefined,
    timeoutMs: asking.timeoutMs,
    bytesMax: ANSWER_BYTES_MAX,
  });
  if (end.kind !== 'ok') return failed(end);
  if (end.status === 404 || end.status === 410) return nothing;
  // The server rejects this request, not all of them.
  if (end.status === 400) return { kind: 'refused', why: 'HTTP status 400' };
  if (end.status !== 200) return badStatus(end);
  return isWebPage(end.bytes)
    ? { kind: 'silent', why: 'it answers with a web page' }
    : openPgpFile(end.bytes);
}

/** `hkps` is HTTPS on its usual port, `hkp` HTTP on a port of its own. */
function webAddress(server: string): string {
  const url = new URL(server.replace(/^hkps:/, 'https:').replace(/^hkp:/, 'http:'));
  if (server.startsWith('hkp:') && !/:\d+\/?$/.test(server)) url.port = String(HKP_PORT);
  return url.origin;
}
