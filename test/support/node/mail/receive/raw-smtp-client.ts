/** A raw SMTP client that sends exactly what the test tells it to. */
import assert from 'node:assert/strict';
import { connect, type Socket } from 'node:net';
import { type ConnectionOptions, connect as connectTls, type TLSSocket } from 'node:tls';

const WAIT_MS = 10_000;

export interface RawReply {
  readonly code: number;
  readonly lines: readonly string[];
}

export class RawSmtpClient {
  socket: Socket | TLSSocket;
  #buffer = '';
  #closed = false;
  #wake = (): void => {};

  private constructor(socket: Socket) {
    this.socket = socket;
    this.#listen();
  }

  static async to(port: number, host = '127.0.0.1', localAddress?: string): Promise<RawSmtpClient> {
    const socket = connect({ port, host, noDelay: true, ...(localAddress && { localAddress }) });
    const smtp = new RawSmtpClient(socket);
    await new Promise<void>((resolve, reject) => {
      socket.once('connect', resolve);
      socket.once('error', reject);
    });
    return smtp;
  }

  /** Connects, reads the greeting, and sends EHLO. */
  static async connectAndGreet(port: number): Promise<RawSmtpClient> {
    const smtp = await RawSmtpClient.to(port);
    await smtp.expect(220);
    await smtp.expectReply('EHLO client.example', 250);
    return smtp;
  }

  #listen(): void {
    this.socket.on('data', (chunk) => {
      this.#buffer += chunk.toString('latin1');
      this.#wake();
    });
    this.socket.on('error', () => {});
    this.socket.on('close', () => {
      this.#closed = true;
      this.#wake();
    });
  }

  raw(text: string | Uint8Array): void {
    this.socket.write(text);
  }

  /** The next complete reply; null if the server has closed the connection. */
  async readReply(waitMs = WAIT_MS): Promise<RawReply | null> {
    const untilMs = performance.now() + waitMs;
    for (;;) {
      const end = /^\d{3}(?: .*)?\r\n/m.exec(this.#buffer);
      if (end) {
        const text = this.#buffer.slice(0, end.index + end[0].length);
        this.#buffer = this.#buffer.slice(text.length);
        return { code: Number(end[0].slice(0, 3)), lines: text.trimEnd().split('\r\n') };
      }
      if (this.#closed) return null;
      await new Promise<void>((resolve, reject) => {
        const timer = setTimeout(
          () => reject(new Error(`no answer; so far ${this.#buffer}`)),
          untilMs - performance.now(),
        );
        this.#wake = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
  }

  /** `start`: `250` or `250 2.1.0`. Returns the last line. */
  async expect(start: number | string, waitMs = WAIT_MS): Promise<string> {
    const reply = await this.readReply(waitMs);
    const line = reply?.lines.at(-1) ?? 'connection closed';
    assert.ok(line.startsWith(String(start)), `wanted ${start}, got: ${line}`);
    return line;
  }

  async expectReply(command: string, start: number | string): Promise<string> {
    this.raw(`${command}\r\n`);
    return this.expect(start);
  }

  async expectClosed(): Promise<void> {
    assert.equal(await this.readReply(), null);
  }

  /** Sends everything up to the message data. */
  async envelope(from = 'a@sender.example', to = 'b@ours.example'): Promise<void> {
    await this.expectReply(`MAIL FROM:<${from}>`, 250);
    await this.expectReply(`RCPT TO:<${to}>`, 250);
    await this.expectReply('DATA', 354);
  }

  async startTls(options: ConnectionOptions = {}): Promise<void> {
    const plain = this.socket;
    plain.removeAllListeners('data');
    plain.removeAllListeners('close');
    const tls = connectTls({ socket: plain, rejectUnauthorized: false, ...options });
    await new Promise<void>((resolve, reject) => {
      tls.once('secureConnect', resolve);
      tls.once('error', reject);
    });
    this.socket = tls;
    this.#buffer = '';
    this.#listen();
  }

  close(): void {
    this.socket.destroy();
  }
}
