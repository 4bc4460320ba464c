/** Sends one message, byte for byte, to a listener of the test gateway. */
import SMTPConnection from 'nodemailer/lib/smtp-connection/index.js';

export interface Submission {
  readonly from: string;
  readonly to: readonly string[];
  readonly mail: string | Buffer;
  readonly host?: string;
  /** The client's own address. */
  readonly localAddress?: string;
  /** For the connection and for each reply. */
  readonly timeoutMs?: number;
  /** Uses STARTTLS, with any certificate. */
  readonly tls?: boolean;
  /** NOTIFY=NEVER for all recipients (RFC 3461). */
  readonly never?: boolean;
  /** RET=FULL (RFC 3461). */
  readonly full?: boolean;
}

/** Resolves with the reply after the final dot; rejects with nodemailer's error (`responseCode`, `response`). */
export async function submit(
  port: number,
  {
    from,
    to,
    mail,
    host = '127.0.0.1',
    localAddress,
    timeoutMs,
    tls = false,
    never = false,
    full = false,
  }: Submission,
): Promise<string> {
  const connection = new SMTPConnection({
    host,
    ...(localAddress && { localAddress }),
    ...(timeoutMs && { connectionTimeout: timeoutMs, greetingTimeout: timeoutMs, socketTimeout: timeoutMs }),
    port,
    name: 'client.example',
    ...(tls ? { requireTLS: true, tls: { rejectUnauthorized: false } } : { ignoreTLS: true }),
  });
  await new Promise<void>((resolve, reject) => {
    connection.once('error', reject);
    connection.connect(() => resolve());
  });
  try {
    return await new Promise<string>((resolve, reject) => {
      connection.send(
        {
          from,
          to: [...to],
          ...(never && { dsn: { notify: 'never' } }),
          ...(full && { dsn: { ret: 'FULL' } }),
        },
        mail,
        (error, done) => (error ? reject(error) : resolve(done.response)),
      );
    });
  } finally {
    connection.quit();
  }
}

/** A new gateway accepts mail without STARTTLS until its CA has issued the listener's certificate. */
export function offersStartTls(port: number): Promise<boolean> {
  const connection = new SMTPConnection({
    host: '127.0.0.1',
    port,
    name: 'client.example',
    requireTLS: true,
    tls: { rejectUnauthorized: false },
  });
  return new Promise((resolve) => {
    connection.on('error', () => resolve(false));
    connection.connect(() => {
      connection.quit();
      resolve(true);
    });
  });
}
