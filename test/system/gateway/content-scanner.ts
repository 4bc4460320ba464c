/**
 * A content scanner between two gateways. It parses each message as a mail client would, rejects any that contains the
 * EICAR test string, and relays the rest byte for byte with its own Received field.
 */
import { SMTPServer } from 'smtp-server';
import { submit } from '#test/support/gateway/submit.ts';
import { readByPython } from '#test/support/mail-reader.ts';

/** https://www.eicar.org. Split up so that no scanner flags this file as a virus. */
export const EICAR = [
  'X5O!P%@AP[4\\PZX54(P^)7CC)7}$',
  'EICAR-STANDARD-',
  'ANTIVIRUS-TEST-',
  'FILE!$H+H*',
].join('');

export interface ContentScanner {
  readonly port: number;
  /** The texts and files that it could read in each message. */
  readonly scanned: readonly string[];
  readonly refused: readonly string[];
  close(): Promise<void>;
}

/** `next` returns the port for clean messages. `port` is the listening port; 0 picks a free one. */
export async function contentScanner(next: () => number, port = 0): Promise<ContentScanner> {
  const scanned: string[] = [];
  const refused: string[] = [];
  const server = new SMTPServer({
    authOptional: true,
    disabledCommands: ['STARTTLS', 'AUTH'],
    onData(stream, session, done) {
      const pieces: Buffer[] = [];
      stream.on('data', (piece: Buffer) => pieces.push(piece));
      stream.on('end', () => {
        const raw = Buffer.concat(pieces);
        const { mailFrom, rcptTo } = session.envelope;
        const [shown] = readByPython([raw]);
        const files =
          shown?.files.map(({ content }) => Buffer.from(content, 'base64').toString('latin1')) ?? [];
        const read = [...(shown?.texts ?? []), ...files].join('\n');
        scanned.push(read);
        if (read.includes(EICAR)) {
          refused.push(read);
          done(Object.assign(new Error('5.7.1 virus found: EICAR'), { responseCode: 554 }));
          return;
        }
        const mail = Buffer.concat([
          Buffer.from('Received: from gateway by scanner.example.org; Mon, 23 Nov 2026 10:00:00 +0000\r\n'),
          raw,
        ]);
        const envelope = { from: mailFrom ? mailFrom.address : '', to: rcptTo.map(({ address }) => address) };
        submit(next(), { ...envelope, mail }).then(
          () => done(),
          (error: Error) => done(Object.assign(error, { responseCode: 451 })),
        );
      });
    },
  });
  server.on('error', () => {}); // Expected when a client disconnects.
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
  return {
    port: (server.server.address() as { port: number }).port,
    scanned,
    refused,
    close: () => new Promise((resolve) => server.close(() => resolve())),
  };
}
