/** A receive process for tests, inside the test's process, on free ports and in its own folder. */

import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import type { DevicesFile } from '#node/mail/receive/devices/device-registry.ts';
import { start } from '#node/mail/receive/start.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import { type Settings, settingsSchema } from '#node/platform/config/settings.ts';
import { importBoxPrivateKey, newBoxKey, openWithPrivateKey } from '#node/storage/spool/sealed-box.ts';
import { openSealedFile } from '#node/storage/spool/sealed-file.ts';
import { freePort } from '#test/support/free-port.ts';

export interface SpooledMail {
  readonly header: SpoolHeader;
  readonly bytes: Buffer;
}

export interface SpoolFolder {
  readonly root: string;
  readonly layout: Layout;
  /** All messages in `ready`, decrypted, oldest first. */
  mails(): Promise<SpooledMail[]>;
  mail(fileName: string): Promise<SpooledMail>;
  remove(): void;
}

/** A data folder with a spool key, as `keys` would have made it. */
export function spoolFolder(parent: string = tmpdir()): SpoolFolder {
  const root = mkdtempSync(join(parent, 'sealgate-receive-'));
  const layout = dataLayout(root);
  for (const folder of [layout.spoolIncoming, layout.spoolReady, layout.spoolSpare, layout.trace]) {
    mkdirSync(folder, { recursive: true });
  }
  const key = newBoxKey();
  const privateKey = importBoxPrivateKey(key.privateKey);
  writeFileSync(layout.spoolPublicKey, key.publicKey);
  writeFileSync(layout.receivePolicy, JSON.stringify({ v: 1, domains: ['ours.example'] }));
  const open = async (name: string): Promise<SpooledMail> => {
    const path = join(layout.spoolReady, name);
    const file = await openSealedFile<SpoolHeader>(path, async (box) => openWithPrivateKey(privateKey, box));
    const octets = Buffer.concat([...file.octets.chunks()]);
    file.close();
    return { header: file.header, bytes: octets };
  };
  return {
    root,
    layout,
    mail: open,
    async mails() {
      const mails: SpooledMail[] = [];
      // One at a time: a long run leaves more files than a process may have open.
      for (const name of readdirSync(layout.spoolReady).sort()) mails.push(await open(name));
      return mails;
    },
    remove: () => rmSync(root, { recursive: true, force: true }),
  };
}

export type ReceiveSettings = Partial<Omit<Settings['receive'], 'listeners'>> & {
  readonly peers?: string[];
  /** Applies to the outside listener. */
  readonly asksCertificate?: boolean;
  /** If given, there are also listeners for devices. */
  readonly devices?: DevicesFile;
};

export interface RunningReceive extends SpoolFolder {
  readonly inside: number;
  readonly outside: number;
  /** For devices: one port with STARTTLS, and one with implicit TLS. */
  readonly submission: number;
  readonly submissionTls: number;
  stop(): Promise<void>;
}

/** `mailServerPort`: where mail for `ours.example` goes. Without it, recipients cannot be verified. */
export async function runningReceive(
  receive: ReceiveSettings = {},
  mailServerPort?: number,
  otherSettings: object = {},
): Promise<RunningReceive> {
  const folder = spoolFolder();
  const inside = await freePort();
  const outside = await freePort();
  const submission = await freePort();
  const submissionTls = await freePort();
  const { peers = [], asksCertificate, devices, ...others } = receive;
  if (devices) writeFileSync(folder.layout.receiveDevices, JSON.stringify(devices));
  const settings = settingsSchema.parse({
    hostname: 'gateway.test.example',
    ...(mailServerPort && {
      send: { routes: [{ domain: 'ours.example', host: '127.0.0.1', port: mailServerPort }] },
    }),
    ...otherSettings,
    receive: {
      ...others,
      ...(devices && { submission: { address: '127.0.0.1', port: submission, tlsPort: submissionTls } }),
      listeners: [
        { name: 'inside', port: inside, zone: 'inside', peers },
        { name: 'outside', port: outside, zone: 'outside', asksCertificate },
      ],
    },
  });
  const running = await start({ settings, layout: folder.layout, log: pino({ level: 'silent' }) });
  let stopped = false;
  const stop = async (): Promise<void> => {
    if (!stopped) await running.stop();
    stopped = true;
  };
  return {
    ...folder,
    inside,
    outside,
    submission,
    submissionTls,
    stop,
    remove() {
      void stop();
      folder.remove();
    },
  };
}
