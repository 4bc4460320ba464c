/** A demo gateway starts its own webmail server, unless its data folder holds the mailboxes of a separate one. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { isProcessEnabled } from '#node/host/supervisor/process-table.ts';
import { offerPairing } from '#node/partners/webmail/link/offer-pairing.ts';
import { issuePairingToken, openPairing } from '#node/partners/webmail/link/pairing.ts';
import { readPairingOffer } from '#node/partners/webmail/protocol/built-in-offer.ts';
import { parsePairingToken } from '#node/partners/webmail/protocol/pairing-token.ts';
import { discardDemoMailboxes } from '#node/partners/webmail/store/demo-mailboxes.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { webmailServer } from '#test/support/gateway/webmail-server.ts';

const FINGERPRINT = 'ab'.repeat(32);

/** A separate server that has not been started, and a demo gateway's settings for the same data folder. */
async function setUp(t: TestContext) {
  const server = await webmailServer();
  t.after(server.remove);
  const demoFile = join(server.folder, 'demo.yaml');
  writeFileSync(demoFile, 'tryOut: true\n');
  const demo = loadSettings(demoFile, undefined);
  const layout = dataLayout(demo.data);
  for (const folder of [layout.webmail, dirname(layout.webmailPairingOffer)])
    mkdirSync(folder, { recursive: true });
  return { server, layout, demoStartsWebmail: () => isProcessEnabled('webmail', demo, layout) };
}

function pairBuiltIn(layout: Layout, { isDemo }: { isDemo: boolean }): void {
  discardDemoMailboxes(layout.webmail, { isDemo, isBuiltIn: true, wasBuiltIn: false });
  const endpoint = { fingerprint: FINGERPRINT, port: 1, linkPort: 2 };
  const pairing = offerPairing(layout, openPairing(layout.webmail, Date.now), endpoint);
  assert.equal(pairing.pair('demo certificate', readPairingOffer(layout)!.secret, 'demo'), 'paired');
}

function pairWithToken({ webmail }: Layout): void {
  const token = issuePairingToken(
    webmail,
    { host: '127.0.0.1', port: 2, fingerprint: FINGERPRINT },
    { nowMs: Date.now() },
  );
  const { secret } = parsePairingToken(token)!;
  assert.equal(openPairing(webmail, Date.now).pair('live certificate', secret, 'live'), 'paired');
}

it('starts built-in webmail in a new folder, and on the store of an earlier built-in server', async (t) => {
  for (const isDemo of [true, false]) {
    const { layout, demoStartsWebmail } = await setUp(t);
    assert.equal(demoStartsWebmail(), true);
    pairBuiltIn(layout, { isDemo });
    assert.equal(demoStartsWebmail(), true);
  }
});

it('starts built-in webmail on its own store without the pairing offer, which backups omit', async (t) => {
  const { layout, demoStartsWebmail } = await setUp(t);
  pairBuiltIn(layout, { isDemo: true });
  rmSync(layout.webmailPairingOffer);
  assert.equal(demoStartsWebmail(), true);
});

it('starts no server on the store of a stopped server that was paired with a token', async (t) => {
  const { layout, demoStartsWebmail } = await setUp(t);
  pairWithToken(layout);
  assert.equal(demoStartsWebmail(), false);
});

it('starts no server on a store that was paired with a token, even if the folder served a demo before', async (t) => {
  const { server, layout, demoStartsWebmail } = await setUp(t);
  pairBuiltIn(layout, { isDemo: true });
  await server.start();
  await server.stop('SIGTERM');
  pairWithToken(layout);
  assert.equal(demoStartsWebmail(), false);
});

it('never marks existing mailboxes as samples, so that they outlast demo mode', async (t) => {
  const { layout } = await setUp(t);
  const message = join(layout.webmail, 'items', 'message');
  mkdirSync(dirname(message));
  writeFileSync(message, 'sealed');
  for (const isDemo of [true, false])
    discardDemoMailboxes(layout.webmail, { isDemo, isBuiltIn: true, wasBuiltIn: true });
  assert.ok(existsSync(message));
});
