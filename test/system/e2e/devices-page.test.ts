/**
 * Devices and relays in a real browser: one is added, and its password is shown once.
 *
 * @story
 */

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import type { Page } from 'playwright-core';
import { deviceActivityPath } from '#node/mail/receive/devices/device-access.ts';
import { openDeviceActivity } from '#node/mail/receive/devices/device-activity.ts';
import type { RunningWeb } from '#test/support/node/admin/server/running-web.ts';
import { eventually } from '#test/support/node/admin/server/seed-mail.ts';
import { type PageStage, pageStage } from './page-stage.ts';

describe('the devices and relays page', () => {
  let stage: PageStage;
  let page: Page;
  let web: RunningWeb;
  before(async () => {
    stage = await pageStage();
    ({ page, web } = stage);
    await web.admin.mutate('devices.add', {
      name: 'scanner-3',
      settings: { senders: ['scanner@example.org'] },
    });
    await web.admin.mutate('devices.newPassword', { name: 'scanner-3' });
    const activity = openDeviceActivity(deviceActivityPath(web.layout), web.deps.log);
    activity.recordSubmission('scanner-3', '10.0.0.9', 'password');
    activity.recordRejection({ peer: '10.0.0.17', device: null, why: 'old-tls', detail: '' });
    await eventually('no activity file', () => existsSync(deviceActivityPath(web.layout)));
    activity.close();
    await stage.signIn();
  });
  after(() => stage?.dispose());

  it('shows how each one authenticates, and which clients were rejected', async () => {
    await page.goto(`${web.url}/mail-flow/devices`);
    await page.getByText('scanner-3', { exact: true }).waitFor();
    await page.getByText('Update its firmware').waitFor();
  });

  it('adds a device, and shows its new password once', async () => {
    await page.getByRole('button', { name: 'Add device' }).click();
    await page.getByLabel(/^Name/).fill('door-camera');
    await page.getByLabel(/^Sender addresses/).fill('camera@example.org');
    await stage.accessible('a new device');
    await stage.screenshot('device-new');
    await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
    const row = page.getByRole('row').filter({ hasText: 'door-camera' });
    await row.getByText('No credentials yet').waitFor();
    await row.getByRole('button', { name: 'Actions' }).click();
    await page.getByRole('menuitem', { name: 'New password' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'New password' }).click();
    await page.getByText(/^(\w{4}-){4}\w{4}$/).waitFor();
    await stage.screenshot('device-password');
    await page.getByRole('dialog').locator('button', { hasText: 'Close' }).click();
    await row.getByText('password', { exact: true }).waitFor();
    assert.deepEqual(stage.browserErrors, []);
  });
});
