/**
 * Connecting Entra ID and Google Workspace in the admin UI.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { after, before, it, mock } from 'node:test';
import type { DirectorySettings } from '#domain/users/directories.ts';
import {
  CLIENT_ID,
  type CloudDirectoryServer,
  cloudDirectoryServer,
} from '#test/support/node/admin/features/users/cloud-directory-server.ts';
import { type PageStage, PHONE, pageStage } from './page-stage.ts';

const saved: DirectorySettings['cloud'][] = [];
let stage: PageStage;
let cloud: CloudDirectoryServer;

before(async () => {
  [stage, cloud] = await Promise.all([pageStage(), cloudDirectoryServer()]);
  cloud.users = ['anna', 'bert'].map((id) => ({ id, mail: `${id}@example.org` }));
  cloud.groups = ['anna', 'bert'].map((member) => ({ id: `of-${member}`, name: 'Board', members: [member] }));
  const { directories } = stage.web.services;
  const { set } = directories;
  // The form has no fields for other endpoints than those of Microsoft and Google.
  mock.method(directories, 'set', (...[{ settings }, by]: Parameters<typeof set>) => {
    saved.push(settings.cloud);
    const local = { ...settings.cloud!, signInUrl: cloud.url, apiUrl: cloud.url };
    return set({ settings: { ...settings, cloud: local, authority: cloud.trust } }, by);
  });
  await stage.signIn();
  await stage.page.goto(`${stage.web.url}/people/directories`);
  await stage.page.setViewportSize({ ...PHONE, height: 1200 });
  await stage.page.emulateMedia({ colorScheme: 'dark' });
});
after(() => Promise.all([stage?.dispose(), cloud?.close()]));

const dialog = () => stage.page.getByRole('dialog');
const press = (name: string) => dialog().getByRole('button', { name, exact: true }).click();

async function beginConnecting(name: string, kind: string): Promise<void> {
  await stage.page.getByRole('button', { name: 'Connect directory', exact: true }).click();
  await dialog().getByLabel('Name').fill(name);
  await dialog().getByLabel(kind).check();
}

async function finishConnecting(name: string): Promise<void> {
  await stage.accessible(name);
  await stage.fitsWidth(name);
  await stage.screenshot(`directory-${name}`);
  for (let step = 1; step < 5; step++) await press('Next');
  await press('Save');
  await dialog().getByText('Several groups have each of these names').waitFor();
  await stage.screenshot(`directory-${name}-preview`);
  await press('Cancel');
}

it('Entra ID is connected with a client secret and its expiry date', async () => {
  await beginConnecting('Tenant', 'Microsoft Entra ID');
  await dialog().getByLabel('Directory (tenant) ID').fill('clinic.onmicrosoft.com');
  await dialog().getByLabel('Application (client) ID').fill(CLIENT_ID);
  assert.ok(await dialog().getByRole('button', { name: 'Next' }).isDisabled(), 'the secret is missing');
  await dialog().getByLabel('Expiry date').fill('2099-03-31');
  await dialog().getByLabel('Client secret').first().fill(cloud.clientSecret);
  await finishConnecting('entra');
  assert.deepEqual(saved.pop(), {
    provider: 'entra',
    tenant: 'clinic.onmicrosoft.com',
    clientId: CLIENT_ID,
    readsMailboxes: true,
    secret: cloud.clientSecret,
    expiresOn: '2099-03-31',
    signInUrl: '',
    apiUrl: '',
  });
  await stage.page.getByText('credentials valid until 2099-03-31').waitFor();
});

it('Google Workspace is connected with a key file', async () => {
  await beginConnecting('Workspace', 'Google Workspace');
  await dialog().getByLabel('Administrator’s email address').fill('reader@example.org');
  const file = { name: 'key.json', mimeType: 'application/json', buffer: Buffer.from(cloud.googleKey) };
  await dialog().locator('input[type=file]').setInputFiles(file);
  await finishConnecting('google');
  assert.equal(saved.pop()?.secret, cloud.googleKey);
  await stage.page.getByText('Google Workspace (reader@example.org)').waitFor();
  assert.deepEqual(stage.browserErrors, []);
});
