/** The portal server in its own folder, with a stub back end, for tests of its pages and forms. */
import assert from 'node:assert/strict';
import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import type { PortalBackend, SessionView } from '#node/partners/portal/backend/port.ts';
import { startPortalServer } from '#node/partners/portal/server.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { exportRawPublicKey } from '#node/storage/spool/sealed-box.ts';
import { SpoolWriter } from '#node/storage/spool/spool-writer.ts';

export const demoBranding = {
  organisation: 'Klinik <Süd>',
  colour: '#ffcc00',
  logo: null,
  footer: 'Impressum',
};
export const MESSAGE_KEY = 'letter-of-doctor';
export const valid: Extract<SessionView, { kind: 'valid' }> = {
  kind: 'valid',
  session: 'renewed',
  messageKey: MESSAGE_KEY,
  name: 'session-name',
  formToken: 'form-token',
  to: ['doctor@clinic.example'],
  cc: [],
  omitsSome: false,
  repliedToAll: false,
  hasPassword: true,
  recipientName: '',
  username: 'patient@mail.example (PDF)',
  recipient: 'patient@mail.example',
  subject: '<script>alert(1)</script>',
  messageId: '<1@clinic.example>',
  sentAtMs: 1_770_000_000_000,
  language: 'de',
  branding: demoBranding,
  charactersMin: 12,
};

export interface DemoPortal {
  readonly url: string;
  readonly folder: string;
  /** Decrypts what the portal has sealed. */
  readonly privateKey: KeyObject;
  dispose(): Promise<void>;
}

export async function demoPortal(
  backend: PortalBackend,
  limits = { filesMax: 2, attachmentsBytesMax: 100_000 },
): Promise<DemoPortal> {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-portal-'));
  for (const name of ['incoming', 'ready', 'spare']) mkdirSync(join(folder, name));
  const { privateKey } = generateKeyPairSync('x25519');
  const spool = await SpoolWriter.open({
    incoming: join(folder, 'incoming'),
    ready: join(folder, 'ready'),
    spare: join(folder, 'spare'),
    publicKey: () => exportRawPublicKey(privateKey),
    freeBytesMin: 0,
    onBroken: (error) => assert.fail(error),
  });
  const settings = settingsSchema.parse({ portal: { port: 0, ...limits } });
  const server = await startPortalServer({
    settings: settings.portal!,
    backend,
    spool,
    log: pino({ level: 'silent' }),
  });
  return {
    url: server.url,
    folder,
    privateKey,
    async dispose() {
      await server.stop();
      await spool.close();
      rmSync(folder, { recursive: true });
    },
  };
}
