/**
 * The PDF benchmark: converting a 10 KB message to an encrypted PDF, in one thread and through the whole gateway,
 * against one `qpdf --encrypt` process per already rendered PDF.
 */

import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import { standardTemplate } from '#domain/partners/pdf/standard-texts.ts';
import { makePdf } from '#node/formats/pdf/make-pdf.ts';
import { SENDER } from './bench-gateway.ts';
import { alternate, type BenchRow, pairRounds, ratioRow } from './bench-row.ts';
import { ROUNDS, scaled } from './scale.ts';
import { callsPerSecond } from './stopwatch.ts';
import { repeated, sendLoad } from './timed-load.ts';
import { startTrafficTestbed } from './traffic-kinds.ts';

const PASSWORD = 'Anker-Wolke-42';
const MAILS = scaled(120);
const ROUND_MS = scaled(1500);
/** Lets the JIT compiler finish, as it would on a gateway that runs for months. */
const WARM_UP_ROUNDS = 8;

const SENTENCES =
  'The values are within the normal range; we would like to see you again in six weeks.\r\n'.repeat(6);
const MAIL = Buffer.from(
  [
    `From: Dr. Alice Sender <${SENDER}>\r\nTo: patient@partner.example\r\nDate: Sat, 28 Nov 2026 14:03:00 +0100\r\n`,
    'Subject: Your results\r\nContent-Type: multipart/mixed; boundary="part"\r\n\r\n--part\r\n',
    `Content-Type: text/html; charset=utf-8\r\n\r\n<p>Dear Bo,</p><p>${SENTENCES}</p><p><b>Best regards</b></p>\r\n--part\r\n`,
    'Content-Type: application/pdf\r\nContent-Disposition: attachment; filename="report.pdf"\r\n',
    `Content-Transfer-Encoding: base64\r\n\r\n${Buffer.alloc(7_000, 0xa5).toString('base64').replace(/.{76}/g, '$&\r\n')}\r\n--part--\r\n`,
  ].join(''),
);

function kernel(): Buffer {
  const octets = toOctets(MAIL);
  const parsed = parseMime(octets);
  if (parsed.kind === 'failed') throw new Error(parsed.detail);
  const result = makePdf({
    octets,
    entity: parsed.value,
    template: standardTemplate('Lake Clinic', 'en'),
    language: 'en',
    password: PASSWORD,
    algorithm: 'aes-256',
    recipient: 'bo@partner.example',
    reply: { url: 'https://reply.clinic.example/r/token', untilMs: Date.UTC(2027, 0, 31) },
    attachOriginal: false,
    nowMs: Date.now(),
  });
  if ('refused' in result) throw new Error(result.refused);
  return Buffer.concat([...result.chunks].map((piece) => Uint8Array.from(piece)));
}

export async function bench(): Promise<BenchRow[]> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'sealgate-bench-'));
  const qpdf = (args: string) => execFileSync('qpdf', args.split(' '), { cwd: folder.path });
  writeFileSync(join(folder.path, 'sealed.pdf'), kernel());
  qpdf(`--password=${PASSWORD} --decrypt sealed.pdf clear.pdf`);
  await using testbed = await startTrafficTestbed(['pdf-out']);
  const load = { ...testbed.loadOf(testbed.kinds[0]!, []), messages: repeated(MAIL, MAILS) };
  const sides = {
    gateway: async () => (await sendLoad(testbed.sink, load)).perSecond,
    thread: () => callsPerSecond(kernel, ROUND_MS),
    qpdf: () => callsPerSecond(() => qpdf(`--encrypt ${PASSWORD} owner 256 -- clear.pdf out.pdf`), ROUND_MS),
  };
  await alternate(WARM_UP_ROUNDS, { gateway: sides.gateway, thread: sides.thread });
  const rounds = await alternate(ROUNDS, sides);
  const against = 'against `qpdf --encrypt`';
  return [
    ratioRow(
      'P9',
      `PDF of 10 KB through the gateway, ${against}`,
      'messages/s',
      pairRounds(rounds, 'gateway', 'qpdf'),
    ),
    ratioRow(
      'P9',
      `PDF of 10 KB in one thread, ${against}`,
      'messages/s',
      pairRounds(rounds, 'thread', 'qpdf'),
    ),
  ];
}
