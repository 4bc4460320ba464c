/**
 * The page for the gateway's own CAs in a real browser.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import type { OutstandingRevocation } from '#node/admin/features/pki/authorities/issuers-service.ts';
import type { DomainKeyList } from '#node/admin/features/pki/domain-keys/domain-keys-service.ts';
import { readDownload } from '#test/support/e2e/browser.ts';
import type { RunningWeb } from '#test/support/node/admin/server/running-web.ts';
import { ANNA, addSmimeKeys, addUsers } from '#test/support/node/admin/server/seed.ts';
import { DIGICERT, digicertServer } from '#test/support/node/pki/ca/digicert-server.ts';
import { EST_USER, type EstServer, estServer } from '#test/support/node/pki/ca/est-server.ts';
import type { VendorServer } from '#test/support/node/pki/ca/vendor-server.ts';
import { softHsm } from '#test/support/node/pki/hsm/softhsm.ts';
import { type PageStage, PHONE, pageStage } from './page-stage.ts';

describe('the internal CA page', () => {
  let stage: PageStage;
  let page: Page;
  let web: RunningWeb;
  let est: EstServer;
  let digicert: VendorServer;
  const hsm = softHsm();
  before(async () => {
    stage = await pageStage({ settings: { hsm: hsm.makeToken('gateway').settings } });
    ({ page, web } = stage);
    [est, digicert] = await Promise.all([estServer(), digicertServer()]);
    const { exchange } = web.network;
    web.network.exchange = (request) => {
      const { hostname, pathname, search } = new URL(request.url);
      const { url, trust } = hostname === 'ca.example' ? est : digicert;
      return exchange({ ...request, url: new URL(pathname + search, url).href, trust });
    };
    await addUsers(web);
    for (const owner of [ANNA, 'ben@example.org', 'example.org']) await addSmimeKeys(web, owner);
    await stage.signIn();
  });
  after(async () => {
    await Promise.all([stage?.dispose(), est?.close(), digicert?.close()]);
    hsm.remove();
  });

  it('shows the issuing CA and creates its successor with a reason', async () => {
    await page.goto(`${web.url}/certificates`);
    await page.getByRole('link', { name: 'Your CAs' }).click();
    await page.getByText('issues user certificates').waitFor();
    await page.getByRole('button', { name: 'New issuing CA' }).click();
    await page.getByLabel('Reason').fill('the old one ends');
    await stage.accessible('new issuing authority');
    await page.getByRole('dialog').getByRole('button', { name: 'New issuing CA' }).click();
    await page.getByText('Example Mail CA Issuing 2').first().waitFor();
    assert.equal((await web.lastChange())?.reason, 'the old one ends');
  });

  it("shows a mail domain's keys, exports their public part, and replaces or retires them", async () => {
    await page.getByText('Domain and company keys').waitFor();
    const download = page.waitForEvent('download');
    await page.getByRole('button', { name: 'Download public key: S/MIME, example.org' }).first().click();
    await download;
    const listDomainKeys = async () =>
      (await web.admin.query<DomainKeyList>('domainKeys.list')).domains[0]!.keys;
    const [first] = await listDomainKeys();
    for (const [button, action, expected] of [
      ['Generate new S/MIME keys', 'Generate keys', ['smime']],
      ['Generate OpenPGP keys', 'Generate keys', ['smime', 'openpgp']],
      ['Retire', 'Retire', []],
    ] as const) {
      await page.getByRole('button', { name: 'Actions for example.org' }).click();
      await page.getByRole('menuitem', { name: button, exact: true }).click();
      await page.getByLabel('Reason').fill('a new partner');
      await stage.accessible(button);
      await page.getByRole('dialog').getByRole('button', { name: action, exact: true }).click();
      await page.getByRole('dialog').waitFor({ state: 'hidden' });
      const keys = await listDomainKeys();
      assert.deepEqual([...new Set(keys.map(({ technology }) => technology))], expected);
      assert.notEqual(keys[0]?.id, first!.id);
    }
  });

  it('exports the root key to a file, and removes the key once the file is verified', async () => {
    await page.getByRole('button', { name: 'Export to file' }).click();
    await page.getByLabel('File password').fill('for the safe');
    await page.getByLabel('Reason').fill('it belongs into a safe');
    const download = page.waitForEvent('download');
    await page.getByRole('dialog').getByRole('button', { name: 'Export to file' }).click();
    assert.equal((await download).suggestedFilename(), 'root-key.p12');
    await page.getByRole('button', { name: 'Remove from gateways' }).click();
    const file = {
      name: 'root-key.p12',
      mimeType: 'application/x-pkcs12',
      buffer: await readDownload(await download),
    };
    await page.locator('input[type=file]').setInputFiles(file);
    await page.getByLabel('File password').fill('for the safe');
    await page.getByLabel('Reason').fill('it is in the safe');
    await stage.accessible('remove the key');
    await stage.screenshot('remove the key');
    await page.getByRole('dialog').getByRole('button', { name: 'Remove from gateways' }).click();
    await page.getByRole('button', { name: 'Load for one hour' }).waitFor();
  });

  it("requests a subordinate CA from the company's root and installs the certificate", async () => {
    await page.getByRole('button', { name: 'Request CA certificate' }).click();
    await page.getByLabel('Reason').fill('the company has a root');
    const download = page.waitForEvent('download');
    await page.getByRole('dialog').getByRole('button', { name: 'Request CA certificate' }).click();
    assert.equal((await download).suggestedFilename(), 'issuing-ca.csr');
    await page.getByRole('button', { name: 'Install CA certificate' }).click();
    const extensions = ['basicConstraints=critical,CA:TRUE', 'keyUsage=critical,keyCertSign,cRLSign'].flatMap(
      (line) => ['-addext', line],
    );
    const sign = [
      'req',
      '-x509',
      '-in',
      'ca.csr',
      '-CA',
      'root.pem',
      '-CAkey',
      'root.key',
      '-days',
      '29',
      ...extensions,
    ];
    est.run(['req', '-out', 'ca.csr'], await readDownload(await download));
    const buffer = Buffer.concat([est.run(sign), est.root]);
    const file = { name: 'ca.pem', mimeType: 'text/plain', buffer };
    await page.locator('input[type=file]').setInputFiles(file);
    await page.getByLabel('Reason').fill('signed today');
    await page.getByRole('dialog').getByRole('button', { name: 'Install CA certificate' }).click();
    await page.getByRole('button', { name: 'Request CA certificate' }).waitFor();
    await stage.screenshot('own authorities with cards');
  });

  it('sets the certificate profile', async () => {
    await page.getByRole('button', { name: 'Add profile' }).click();
    await page.getByLabel('Validity (days)').fill('365');
    await page
      .getByRole('combobox', { name: 'Post-quantum keys' })
      .selectOption({ label: 'ML-KEM-768 + ML-DSA-65' });
    await page.getByLabel('Organisation name').fill('Example Ltd');
    await page.getByLabel('Registration number').fill('NTRNL-12345678');
    await page.getByLabel('Country').fill('nl');
    await page.getByLabel('Reason').fill('partners ask for it');
    await stage.accessible('profile');
    await stage.screenshot('profile');
    await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
    await page.getByRole('row', { name: /365 RSA 3072 .* ML-KEM-768 \+ ML-DSA-65/ }).waitFor();
  });

  it('connects an EST CA, requests a certificate from it, and then connects an ACME CA', async () => {
    await page.getByRole('button', { name: 'Connect CA' }).click();
    // Not the reason field below it, or the fields above would be out of sight on a phone.
    await page.getByRole('dialog').locator('input[type=url]:focus').waitFor();
    await page.getByLabel('Server URL').fill('https://ca.example/.well-known/est/mail');
    await page.getByLabel('Username').fill(EST_USER.name);
    await page.getByRole('textbox', { name: 'Password' }).fill(EST_USER.password);
    // EST cannot revoke, so the revocation in the next test stays outstanding.
    await page.getByRole('switch', { name: 'Revoke at the CA' }).check();
    await page.getByLabel('Reason').fill('contract 12');
    await stage.accessible('connect a CA');
    await stage.screenshot('connect a CA');
    await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    assert.partialDeepStrictEqual(await web.admin.mutate('issuers.request', { address: ANNA }), {
      kind: 'issued',
    });
    est.answerWith(() => ({ status: 202, headers: { 'retry-after': '3600' } }));
    await page.getByRole('button', { name: 'Request certificate', exact: true }).click();
    await page.getByLabel('User’s address').fill('ben@example.org');
    await page.getByLabel('Reason').fill('does it work?');
    await page.getByRole('dialog').getByRole('button', { name: 'Request certificate', exact: true }).click();
    await page.getByText('The request is pending at the CA.').waitFor();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await page.getByRole('row', { name: /est\/mail 1 1 / }).waitFor();
    await stage.accessible('a connected CA');
    await stage.screenshot('a connected CA');
    await page.getByRole('button', { name: 'Connect CA' }).click();
    await page.getByRole('combobox', { name: 'Protocol' }).selectOption('acme');
    await page.getByLabel('Directory URL').fill('https://acme.example/directory');
    await page.getByLabel('Contact email address').fill('postmaster@example.org');
    await page.getByLabel('Reason').fill('contract 13');
    await stage.accessible('connect a CA by ACME');
    await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
    await page.getByText('https://acme.example/directory').waitFor();
  });

  it('connects a commercial CA with a product from the connection test', async () => {
    await page.getByRole('button', { name: 'Connect CA' }).click();
    await page.getByRole('combobox', { name: 'Protocol' }).selectOption('scep');
    await page.getByLabel('CA fingerprint').waitFor();
    await stage.accessible('connect a CA by SCEP');
    await stage.screenshot('connect a CA by SCEP');
    await page.getByRole('combobox', { name: 'Protocol' }).selectOption('digicert');
    await page.getByRole('textbox', { name: 'API key' }).fill(DIGICERT.apiKey);
    await page.getByRole('button', { name: 'Test connection' }).click();
    await page.getByText('The CA accepted the API key.').waitFor();
    await stage.screenshot('connect DigiCert');
    await page.getByRole('combobox', { name: 'Product' }).selectOption('secure_email_mailbox');
    await page.getByText(/This will place \d+ order/).scrollIntoViewIfNeeded();
    await stage.screenshot('the orders of a connection');
    await page.getByLabel('Reason').fill('contract 14');
    await stage.accessible('connect DigiCert');
    await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
    await page.getByRole('table', { name: 'External CA' }).getByText('https://www.digicert.com').click();
    await page.getByText('Product: secure_email_mailbox').waitFor();
    await page.getByText('Orders this month: 2 of 100').waitFor();
    await page
      .getByText(/^Every sender, at first use · .*: Sign with the built-in CA · Revoke at the CA$/)
      .waitFor();
    await page.keyboard.press('Escape');
  });

  it('lists a revocation that the CA has not confirmed, and lets the operator mark it as done', async () => {
    const external = [...web.deps.models.certificates.listAllByAddress(ANNA)].find(
      ({ facts }) => facts.issuer.includes('Est Ltd') && facts.subject.includes('Somebody'),
    );
    await web.admin.mutate('certificates.revoke', {
      id: `smime/${external?.facts.sha256}`,
      why: 'keyCompromise',
      reason: 'lost',
    });
    const [{ serial }] = await web.admin.query<[OutstandingRevocation]>('issuers.revocations');
    await page.reload();
    await page.getByText(serial).scrollIntoViewIfNeeded();
    await stage.screenshot('an outstanding revocation');
    await page.getByRole('button', { name: 'Mark as revoked' }).click();
    await page.getByLabel('Reason').fill('revoked in the portal');
    await page.getByRole('dialog').getByRole('button', { name: 'Mark as revoked' }).click();
    await page.getByText(serial).waitFor({ state: 'detached' });
  });

  it('reissues all certificates, with progress and a pause', async () => {
    await web.admin.mutate('issuers.remove', { domain: '*', reason: 'test' });
    const profile = { validityDays: 90, key: 'p-256', certificates: 'two', organization: null };
    await web.admin.mutate('issuance.setProfile', { domain: '*', profile });
    await page.reload();
    await page.getByRole('button', { name: 'Reissue' }).click();
    await page.getByText('2 users').waitFor();
    await page.getByLabel('Reason').fill('an incident');
    await stage.accessible('issue anew');
    await stage.screenshot('issue anew');
    await page.getByRole('dialog').getByRole('button', { name: 'Reissue' }).click();
    await page.getByText('0 of 2 users').waitFor();
    await addSmimeKeys(web, 'ben@example.org', true); // The job that reissues runs in `protect`.
    await page.getByText('1 of 2 users').waitFor();
    await page.getByRole('button', { name: 'Pause' }).click();
    await page.getByLabel('Reason').fill('too much load');
    await page.getByRole('dialog').getByRole('button', { name: 'Pause' }).click();
    await page.getByText('Paused: 1 of 2').waitFor();
    await stage.accessible('issued anew');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await stage.screenshot('issued anew');
  });

  it('searches the HSM for keys', async () => {
    await page.getByRole('button', { name: 'Scan this HSM for keys' }).click();
    await page.getByText('Newly found: 0').waitFor();
    await stage.screenshot('keys in the module');
  });

  it('previews a move of keys into the HSM, and reports how many were moved', async (t) => {
    const { plan } = web.services.hsmKeys;
    t.mock.method(web.services.hsmKeys, 'plan', async (request: Parameters<typeof plan>[0]) => {
      const [ready, other] = (await plan(request)).filter(({ problem }) => problem === null);
      return [ready, { ...other, problem: 'the token lacks CKM_ECDSA' }];
    });
    await page.getByRole('button', { name: 'Move keys into the HSM' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByText('Ready: 1. Skipped: 1.').waitFor();
    await dialog.getByText('the token lacks CKM_ECDSA').waitFor();
    await dialog.getByLabel('Reason').fill('keys in the HSM');
    await stage.screenshot('move keys into the HSM');
    await dialog.getByRole('button', { name: 'Move keys', exact: true }).click();
    await page.getByText('Keys moved into the HSM: 1 of 2.').waitFor();
  });

  it('says so if its cards cannot be loaded', async () => {
    await page.route(/domainKeys\.list|issuance\.|issuers\.|residentKeys\.|authorities\.requests/, (route) =>
      route.abort(),
    );
    await page.reload();
    for (const name of [
      'Domain and company keys',
      'Certificate profiles',
      'External CA',
      'Not yet revoked by the CA',
    ])
      await page.getByRole('region', { name, exact: true }).getByText('Cannot reach the gateway').waitFor();
    await page.unrouteAll();
    await page.reload();
    await page.getByRole('table', { name: 'Certificate profiles' }).waitFor();
  });

  it('fits a phone', async () => {
    await page.setViewportSize(PHONE);
    await stage.fitsWidth('own authorities');
    await stage.screenshot('own authorities on a phone');
  });

  it('causes no browser errors', () => {
    assert.deepEqual(stage.browserErrors, []);
  });
});
