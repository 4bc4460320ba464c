/** Webmail servers as the gateways see them, over real TLS, and a gateway's courier between them. */

import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startWebmailPoller, type WebmailPoller } from '#node/mail/send/webmail/poller.ts';
import { dialHost } from '#node/mail/smtp-client/dial-host.ts';
import { AwaitedRows } from '#node/partners/webmail/link/awaited-rows.ts';
import { type HostStore, openHostStore } from '#node/partners/webmail/link/host-store.ts';
import { startLinkServer } from '#node/partners/webmail/link/link-server.ts';
import { issuePairingToken, openPairing } from '#node/partners/webmail/link/pairing.ts';
import { createRequestRelay, type RequestRelay } from '#node/partners/webmail/link/request-relay.ts';
import { createGatewayTime } from '#node/partners/webmail/protocol/gateway-time.ts';
import { parsePairingToken } from '#node/partners/webmail/protocol/pairing-token.ts';
import type { SharedSettings } from '#node/partners/webmail/protocol/shared-settings.ts';
import { type FailedSignIns, openFailedSignIns } from '#node/partners/webmail/store/failed-sign-ins.ts';
import { type MailboxItem, MailboxStore } from '#node/partners/webmail/store/mailbox-store.ts';
import { type Outbox, openOutbox } from '#node/partners/webmail/store/outbox.ts';
import { createTlsIdentity, type TlsIdentity } from '#node/pki/tls/tls-identity.ts';
import { createProcessLog } from '#node/platform/runtime/log.ts';
import type { WebmailFile, WebmailRoute } from '#node/storage/queue/webmail-state.ts';
import { readWebmailState, type WebmailState } from '#node/storage/queue/webmail-state.ts';
import { freePort } from '#test/support/free-port.ts';

const log = createProcessLog('test');
const branding = { organisation: 'Example', colour: '#123456', logo: null, footer: '' };

export const settingsNamed = (nameKey = 'n'): SharedSettings => ({
  v: 1,
  url: 'https://mail.example.org/',
  nameKey: nameKey.repeat(43),
  spoolKey: 's'.repeat(43),
  looks: { en: branding, de: branding, nl: branding, fr: branding },
  charactersMin: 12,
  secondFactor: 'none',
  keepDays: 90,
  filesMax: 20,
  attachmentsBytesMax: 25e6,
  domains: ['example.org'],
});

export interface TestServer {
  readonly folder: string;
  readonly store: MailboxStore;
  readonly posts: Outbox;
  readonly requests: RequestRelay;
  readonly awaitedRows: AwaitedRows;
  readonly failed: FailedSignIns;
  readonly hosts: HostStore;
  readonly port: number;
  readonly settings: () => SharedSettings | null;
  readonly lost: MailboxItem[];
  /** The route to it, as the gateways know it; it is paired on first contact. */
  routeNamed(name: string, gateway?: TlsIdentity): Promise<WebmailRoute>;
  /** Stores a post as if an external user had written it. */
  write(name: string, text: string): void;
  stop(): Promise<void>;
  /** Restarts it on the same disk and port. */
  restart(): Promise<TestServer>;
  remove(): Promise<void>;
}

export async function testServer(
  folder = mkdtempSync(join(tmpdir(), 'sealgate-link-')),
  known: { port?: number; identity?: TlsIdentity; freeBytesMin?: number; address?: string } = {},
): Promise<TestServer> {
  const { freeBytesMin = 0, address = '127.0.0.1' } = known;
  const port = known.port ?? (await freePort());
  const identity = known.identity ?? (await createTlsIdentity('dmz', Date.now()));
  const store = await MailboxStore.open(folder, freeBytesMin);
  const posts = openOutbox(join(folder, 'posts'));
  const failedSignIns = openFailedSignIns(join(folder, 'failed-sign-ins.json'));
  const lost: MailboxItem[] = [];
  let settings: SharedSettings | null = null;
  const requests = createRequestRelay(() => true);
  const awaitedRows = new AwaitedRows();
  const hosts = openHostStore(folder);
  const server = await startLinkServer({
    getCertificateExpiryMs: () => null,
    hosts,
    address,
    port,
    identity,
    failedSignIns,
    store,
    outbox: posts,
    requests,
    awaitedRows,
    log,
    freeBytesMin,
    pairing: openPairing(folder, Date.now),
    sweep: { listLost: () => lost.filter(({ mailbox, row }) => !store.files.exists(mailbox, row)) },
    time: createGatewayTime(),
    changeAccess: async () => {},
    onSettings: (received) => {
      settings = received;
    },
  });
  let isStopped = false;
  const stop = async (): Promise<void> => {
    if (isStopped) return;
    isStopped = true;
    await server.stop();
    failedSignIns.close();
    await store.close();
  };
  return {
    folder,
    store,
    posts,
    requests,
    awaitedRows,
    failed: failedSignIns,
    hosts,
    port,
    lost,
    stop,
    settings: () => settings,
    async routeNamed(name, gateway) {
      const place = { host: address, port, fingerprint: identity.fingerprint };
      const token = parsePairingToken(issuePairingToken(folder, place, { nowMs: Date.now() }));
      if (!token) throw new Error('no token');
      const { certificate, key } = gateway ?? (await createTlsIdentity(name, Date.now()));
      return { name, ...token, identity: { certificate, key } };
    },
    write(name, text) {
      const draft = join(folder, randomBytes(8).toString('hex'));
      writeFileSync(draft, text);
      posts.put(name, draft);
    },
    async restart() {
      await stop();
      return testServer(folder, { port, identity, freeBytesMin, address });
    },
    async remove() {
      await stop();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

export interface TestCourier {
  readonly courier: WebmailPoller;
  readonly layout: { readonly webmailSubmissions: string };
  /** Names of the servers that came back. */
  readonly reconnected: string[];
  follow(...routes: readonly WebmailRoute[]): void;
  state(): WebmailState;
  /** The post files on the gateway. */
  posts(): string[];
  /** Marks a post as the pipeline does. */
  mark(name: string, end: 'taken' | 'refused' | 'unknown'): void;
  /** Restarts it as after a kill, leaving the disk as it is. */
  restart(): Promise<TestCourier>;
  remove(): Promise<void>;
}

export async function testCourier(
  folder = mkdtempSync(join(tmpdir(), 'sealgate-courier-')),
  gateway = 'one',
  isStandby = false,
): Promise<TestCourier> {
  const layout = { webmailSubmissions: join(folder, 'posts'), webmailState: join(folder, 'webmail.json') };
  mkdirSync(layout.webmailSubmissions, { recursive: true });
  const reconnected: string[] = [];
  const courier = await startWebmailPoller({
    layout,
    gateway,
    log,
    dial: dialHost,
    now: Date.now,
    onReachable: (name) => reconnected.push(name),
  });
  let servers: readonly WebmailRoute[] = [];
  return {
    courier,
    layout,
    reconnected,
    follow(...routes) {
      servers = routes;
      const file: WebmailFile = { v: 1, servers: routes, settings: settingsNamed(), isStandby };
      courier.update(file);
    },
    state: () => readWebmailState(layout),
    posts: () => readdirSync(layout.webmailSubmissions).sort(),
    mark(name, end) {
      const path = join(layout.webmailSubmissions, `${name}.sgf`);
      renameSync(path, `${path}.${end}`);
    },
    async restart() {
      await courier.stop();
      const next = await testCourier(folder, gateway, isStandby);
      next.follow(...servers);
      return next;
    },
    async remove() {
      await courier.stop();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
