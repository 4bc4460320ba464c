/** The next hop of a test gateway: accepts every message and stores it byte for byte. */
import { SMTPServer } from 'smtp-server';

export interface CapturedMail {
  /** The name in the client's EHLO command. */
  readonly client: string;
  readonly sender: string;
  readonly recipients: readonly string[];
  readonly raw: Buffer;
  /** `raw` as latin1 text. */
  readonly text: string;
  /** When its MAIL command and its last byte arrived, from `performance.now()`. */
  readonly beganMs: number;
  readonly atMs: number;
}

export interface MailCatcher {
  readonly port: number;
  readonly mails: readonly CapturedMail[];
  close(): Promise<void>;
}

/** Decodes quoted-printable. Removing the soft breaks is not enough, because the character after one may be encoded. */
export const decodeQuotedPrintable = (text: string): string =>
  text
    .replace(/=\r\n/g, '')
    .replace(/=([0-9A-F]{2})/g, (_all, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));

/** `replyCodeFor` gives the code with which to defer or reject a recipient. */
export async function mailCatcher(
  host = '127.0.0.1',
  port = 0,
  replyCodeFor?: (recipient: string) => number | undefined,
): Promise<MailCatcher> {
  const mails: CapturedMail[] = [];
  const beganMs = new Map<string, number>();
  const server = new SMTPServer({
    authOptional: true,
    disabledCommands: ['STARTTLS', 'AUTH'],
    size: 200 * 1024 * 1024,
    onMailFrom(_address, { id }, done) {
      beganMs.set(id, performance.now());
      done();
    },
    onRcptTo({ address }, _session, done) {
      const responseCode = replyCodeFor?.(address);
      done(responseCode ? Object.assign(new Error(`<${address}> is not accepted`), { responseCode }) : null);
    },
    onClose: ({ id }) => void beganMs.delete(id),
    onData(stream, session, done) {
      const pieces: Buffer[] = [];
      stream.on('data', (piece: Buffer) => pieces.push(piece));
      stream.on('end', () => {
        const raw = Buffer.concat(pieces);
        const { mailFrom, rcptTo } = session.envelope;
        mails.push({
          client: session.hostNameAppearsAs,
          sender: mailFrom ? mailFrom.address : '',
          recipients: rcptTo.map((r) => r.address),
          raw,
          text: raw.toString('latin1'),
          beganMs: beganMs.get(session.id) ?? 0,
          atMs: performance.now(),
        });
        done();
      });
    },
  });
  server.on('error', () => {}); // Some tests disconnect midway on purpose.
  await new Promise<void>((resolve) => server.listen(port, host, resolve));
  const address = server.server.address() as { port: number };
  return {
    port: address.port,
    mails,
    close: () => new Promise((resolve) => server.close(() => resolve())),
  };
}
