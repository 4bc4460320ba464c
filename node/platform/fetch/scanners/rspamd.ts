/** rspamd's /checkv2. It finds viruses only if its antivirus module is configured. */

import { readFile } from 'node:fs/promises';
import { type IncomingMessage, type OutgoingHttpHeaders, request } from 'node:http';
import { isIP, type Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import type { Scanner } from '#node/platform/config/scan-settings.ts';
import { storedScannerPasswordFile } from '#node/platform/config/stored-secrets.ts';
import { httpClientStream } from '#node/platform/http/client-stream.ts';
import { findPasswordFile } from '#node/platform/levels/shared-secrets.ts';
import type { ScanEnvelope, ScanRequest, ScanResponse } from './port.ts';
import { parseRspamdResult } from './rspamd-result.ts';

const RESPONSE_BYTES_MAX = 1024 * 1024;
const RECIPIENTS_MAX = 50;

export async function scanWithRspamd(
  socket: Socket,
  { body, sizeBytes, envelope }: ScanRequest,
  scanner: Scanner,
): Promise<ScanResponse> {
  const { server = '', virusSymbols = [] } = scanner;
  const passwordFile = findPasswordFile(scanner.passwordFile, (layout) =>
    storedScannerPasswordFile(layout, scanner),
  );
  const url = new URL(server);
  const headers = {
    Host: url.host,
    'Content-Length': sizeBytes,
    Flags: 'groups',
    Pass: 'all', // Otherwise it stops at the first reason to reject, possibly before the virus check.
    ...(passwordFile && { Password: (await readFile(passwordFile, 'latin1')).trim() }),
    ...(envelope && toEnvelopeHeaders(envelope)),
  };
  if (socket.errored) throw socket.errored;
  const path = `${url.pathname.replace(/\/(?:checkv2)?$/, '')}/checkv2`;
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const outgoing = request(
      { method: 'POST', path, headers, createConnection: () => httpClientStream(socket) },
      resolve,
    );
    pipeline(body, outgoing.on('error', reject)).catch(reject);
  });
  if (response.statusCode === 413) return { kind: 'unscannable', cause: 'too-large' };
  if (response.statusCode !== 200)
    throw new Error(`unexpected response: ${response.statusCode} ${response.statusMessage}`);
  let text = '';
  for await (const chunk of response.setEncoding('utf8')) {
    text += chunk;
    if (text.length > RESPONSE_BYTES_MAX) throw new Error('the response is too long');
  }
  return parseRspamdResult(text, virusSymbols);
}

function toEnvelopeHeaders({
  sender,
  recipients,
  peerAddress,
  helo,
  isInternal,
}: ScanEnvelope): OutgoingHttpHeaders {
  const toAscii = (text: string): string => text.replace(/[^\x21-\x7e]/g, '_');
  return {
    From: `<${toAscii(sender)}>`,
    Rcpt: recipients.slice(0, RECIPIENTS_MAX).map(toAscii),
    Helo: toAscii(helo),
    ...(isIP(peerAddress) !== 0 && { IP: peerAddress }),
    // For an authenticated user, rspamd skips SPF, DMARC and the block lists.
    ...(isInternal && { User: toAscii(sender) || 'internal' }),
  };
}
