/** The import dialog: column mapping, seats, keys and the downloaded result. */
import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { after, before, it } from 'node:test';
import { buildSheet, buildWorkbook } from '#test/support/node/admin/workbook.ts';
import { DESKTOP, type PageStage, PHONE, pageStage } from './page-stage.ts';

let stage: PageStage;
before(async () => {
  stage = await pageStage();
  await stage.signIn();
});
after(() => stage?.dispose());

it('imports a workbook after its columns have been corrected', async () => {
  const { page } = stage;
  const buffer = await buildWorkbook({
    Staff: buildSheet([
      ['E-Mail', 'Dienstlich', 'Vorname', 'Nachname', 'Station', 'Aktiv'],
      ['zoe@home.example', 'zoe@example.org', 'Zoë', 'Wit', 'Radiologie', 'ja'],
      ['', 'piet@example.org', 'Piet', 'B?hm', 'Labor', 'nein'],
      ['', '', '=1+1', '', '', ''],
    ]),
  });
  await page.setViewportSize(DESKTOP);
  await page.goto(`${stage.web.url}/people`);
  await page.getByRole('button', { name: 'Import users' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.locator('input[type=file]').setInputFiles({ name: 'staff.xlsx', mimeType: '', buffer });
  await dialog.getByText('none: not your mail domain').waitFor();
  await dialog.getByLabel('E-Mail', { exact: true }).selectOption('ignore');
  await dialog.getByText('No column').waitFor();
  await dialog.getByLabel('Dienstlich').selectOption('address');
  await dialog.getByLabel('Station').selectOption('attribute:department');
  await dialog.getByLabel('Generate keys').selectOption('openpgp');
  await dialog.getByText('Attributes: department').waitFor();
  await dialog.getByText('Seats: 1 new, 0 already present, 1 without a seat').waitFor();
  await dialog.getByText('-Encoding UTF8').waitFor();
  assert.equal(stage.web.deps.models.users.findEnrolled('zoe@example.org'), null);
  await page.setViewportSize({ ...PHONE, height: 2400 });
  await stage.readableInDark('user import');
  await stage.check('user import');

  await dialog.getByRole('button', { name: 'Import', exact: true }).click();
  await dialog.getByText('The file was imported').waitFor();
  await page.getByRole('row', { name: /zoe@example\.org.*Radiologie.*OpenPGP/ }).waitFor();
  await stage.check('user import result');
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    dialog.getByRole('button', { name: /CSV|Export/ }).click(),
  ]);
  assert.deepEqual((await text(await download.createReadStream())).split('\r\n').slice(1, 4), [
    '2,"zoe@example.org","Zoë Wit","new","new",""',
    '3,"piet@example.org","Piet B?hm","new","none: account disabled",""',
    `4,"","'=1+1","skipped: no email address","",""`,
  ]);
  assert.deepEqual(stage.browserErrors, []);
});
