/**
 * An employee and an external user are used in every way and then erased. Afterwards no file, backup, export or
 * response has their addresses or names, the log still verifies, and the data of other people is intact.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { ADMIN_PROCEDURES } from '#node/admin/server/admin-router.ts';
import { createWebKeysClient } from '#node/pki/keys/client.ts';
import { listRecordFiles, readRecordLines } from '#node/storage/decisions/record-file.ts';
import { cli } from '#test/support/cluster/run-cluster.ts';
import { assertFilesClassified } from '#test/support/gateway/file-fates.ts';
import { gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import type { CapturedMail } from '#test/support/gateway/mail-catcher.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { extractPdfPassword } from '#test/support/gateway/pdf-partner.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { alice, type WebmailStage, webmailStage } from '#test/support/gateway/webmail-stage.ts';

// The names are rare words, so that a search finds them even in compressed files.
const employee = 'quixberg@example.org';
const alias = 'vondrazyk@example.org';
const patient = 'zuydveld@patients.example';
const otherPatient = 'otto@patients.example';
const PERSONAL_WORDS = ['quixberg', 'vondrazyk', 'zuydveld', 'ysolde', 'bramwell', 'xylopathology'];

let stage: WebmailStage;
let partner: OpensslPartner;
const earlier = { pdf: '', webmail: '', spoolId: '' };
let messageCount = 0;

const query = <T>(name: string, input?: unknown): Promise<T> => stage.gateway.admin.query<T>(name, input);
const change = <T>(name: string, input: object): Promise<T> => stage.gateway.admin.mutate<T>(name, input);
const waitUntil = (
  condition: () => boolean | Promise<boolean>,
  failure = () => stage.gateway.output(),
): Promise<void> => until(condition, 90_000, failure);
const pathTo = (name: string): string => join(stage.gateway.folder, name);
async function run(...args: string[]): Promise<string> {
  const { code, out, error } = await cli(stage.gateway.settingsFile, ...args);
  assert.equal(code, 0, out + error);
  return out;
}

/** Also looks into base64, which is how events hold certificates and keys. */
function findPersonalWords(bytes: Buffer | string): string[] {
  const text = typeof bytes === 'string' ? bytes : bytes.toString('latin1');
  const decoded = (text.match(/[\w+/-]{80,}/g) ?? []).flatMap((run) =>
    [0, 1, 2, 3].map((skip) => Buffer.from(run.slice(skip), 'base64').toString('latin1')),
  );
  const all = [text, ...decoded].join(' ').toLowerCase();
  return PERSONAL_WORDS.filter((word) => all.includes(word));
}

function findPersonalWordsOnDisk(): string[] {
  const { root } = stage.gateway.layout;
  return globSync('**/*', { cwd: root }).flatMap((name) => {
    const path = join(root, name);
    try {
      const words = findPersonalWords(statSync(path).isFile() ? readFileSync(path) : '');
      return [...words, ...findPersonalWords(name)].map((word) => `${relative(root, path)}: ${word}`);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
      throw error;
    }
  });
}

async function readDecisionRecords(): Promise<string[]> {
  const keys = createWebKeysClient(stage.gateway.layout);
  const files = listRecordFiles(stage.gateway.layout.decisions);
  const lines = files.map(({ path }) => readRecordLines(path, (box) => keys.openDecisionFileKey({ box })));
  return (await Promise.all(lines).finally(() => keys.close())).flat();
}

/** Returns the notice with the password, unless the subject selects S/MIME. */
async function send(from: string, to: string, subject: string): Promise<CapturedMail> {
  const id = `<erasure-${++messageCount}@example.org>`;
  const mail = `From: ${from}\r\nTo: ${to}\r\nSubject: ${subject}\r\nMessage-ID: ${id}\r\n\r\nThe text.\r\n`;
  await submit(stage.gateway.insidePort, { from, to: [to], mail });
  return stage.gateway.arrival(subject === 'smime' ? to : from, ({ text }) => text.includes(id));
}

before(async () => {
  stage = await webmailStage();
  partner = opensslPartner(patient);
  const encryptRule = (method: string) => ({
    name: method,
    when: { all: [{ direction: 'outgoing' }, { header: { name: 'Subject', matches: method } }] },
    passes: [{ actions: [{ do: 'encrypt', methods: [method], otherwise: 'back-to-sender' }] }],
  });
  const decryptRule = {
    name: 'in',
    when: { direction: 'incoming' },
    passes: [{ actions: [{ do: 'decrypt' }] }],
  };
  const rules = [...['smime', 'pdf', 'webmail'].map(encryptRule), decryptRule];
  await stage.publish([{ ...decryptRule, name: 'former', when: { sender: [employee] } }] as never);
  await stage.publish(rules as never);
  await stage.setPolicy({});

  await change('people.enroll', { address: 'Quixberg@example.org', name: 'Ysolde Quixberg' });
  await change('people.enroll', { address: alice, name: 'Alice', reason: 'asked for by Quixberg, Ysolde' });
  for (const technology of ['smime', 'openpgp'])
    await change('certificates.createKeys', { address: employee, technology });
  const csv = `mail,displayName,department,proxyAddresses\n${employee},Ysolde Quixberg,Xylopathology,smtp:${alias}\n${alice},Alice,Sales,\n`;
  await change('directory.import', { base64: Buffer.from(csv).toString('base64'), confirmed: true });
  const period = { fromMs: Date.now(), untilMs: Date.now() + 86_400_000 };
  await change('deputies.appoint', { address: alice, deputy: employee, ...period, reason: 'holiday' });

  const gnupg = gnupgPartner(patient);
  gnupg.run(['--quick-add-uid', patient, `Bramwell Zuydveld <${patient}>`]);
  for (const bytes of [partner.certificate, gnupg.run(['--export'])])
    await change('certificates.import', { fileName: `${patient}.pem`, base64: bytes.toString('base64') });
  gnupg.remove();
  await run('sms', 'set-number', patient, '+41790000001', '--reason', 'Bramwell Zuydveld called');

  await send(employee, patient, 'smime');
  await send(employee, patient, 'pdf');
  earlier.pdf = extractPdfPassword(await send(employee, otherPatient, 'pdf'), otherPatient);
  earlier.webmail = extractPdfPassword(await send(employee, patient, 'webmail'), patient);
  await waitUntil(async () => (await stage.visitor().signIn(patient, earlier.webmail)).status === 303);
  const signed = partner.run(
    [
      'cms',
      '-sign',
      '-signer',
      'cert.pem',
      '-inkey',
      'key.pem',
      '-from',
      patient,
      '-to',
      alias,
      '-subject',
      'thanks',
    ],
    'Content-Type: text/plain\r\n\r\nThank you.\r\n',
  );
  const mail = signed.toString('latin1').replace(/\r?\n/g, '\r\n');
  await submit(stage.gateway.outsidePort, { from: 'Zuydveld+Lab@patients.example', to: [alias], mail });
  await stage.gateway.arrival(alias, ({ text }) => text.includes('thanks'));
  await send(alice, otherPatient, 'pdf');
  const found = await query<{ rows: { spoolId: string }[] }>('mails.list', { search: patient });
  earlier.spoolId = found.rows.at(-1)!.spoolId;
});
after(async () => {
  await stage?.gateway.remove();
  partner?.remove();
});

describe('an erasure', () => {
  it('leaves no address or name in the data folder', async () => {
    assert.deepEqual(
      new Set(findPersonalWordsOnDisk().map((found) => found.split(': ')[1])),
      new Set(PERSONAL_WORDS),
    );
    assert.notDeepEqual(findPersonalWords((await readDecisionRecords()).join()), []);
    assert.match(
      await run('users', 'erase', employee),
      /events of the audit log: \d+[\s\S]*traces[\s\S]*vondrazyk@/,
    );
    for (const address of [employee, patient]) {
      const isIdle = async () =>
        (await query<{ waiting: { mails: number } }>('erasure.preview', { address })).waiting.mails === 0;
      await waitUntil(isIdle);
      await change('erasure.erase', { address, confirm: address, reason: `request from ${address}` });
    }
    // `protect` rebuilds its files in the background.
    await waitUntil(
      () => findPersonalWordsOnDisk().length === 0,
      () => findPersonalWordsOnDisk().join('\n'),
    );
    const records = await readDecisionRecords();
    assert.deepEqual(findPersonalWords(records.join()), []);
    assert.ok(records.some((record) => record.includes(alice)));
  });

  it('leaves no address or name in any response, even after a restart, and its signed statement still verifies', async () => {
    await stage.gateway.stop();
    await stage.gateway.start();
    await run('users', 'erasure-proof', employee, '--out', pathTo('erasure.txt'));
    assert.match(
      await run('audit', 'verify-erasure', pathTo('erasure.txt')),
      /^proven: the statement about quixberg@/,
    );
    assert.deepEqual((await query<{ rows: unknown[] }>('mails.list', { search: patient })).rows, []);
    await assert.rejects(change('decisions.replay', { spoolId: earlier.spoolId }), /was erased/);
    const inputs = [
      undefined,
      {},
      { address: alice },
      { address: otherPatient },
      { spoolId: earlier.spoolId },
    ];
    let requestCount = 0;
    for (const procedure of ADMIN_PROCEDURES)
      for (const given of 'supportsPastView' in procedure ? inputs : []) {
        const { name, input } = procedure;
        if (!(input ? input.safeParse(given).success : given === undefined)) continue;
        const response = await query(name, given).catch((error: Error) => error.message);
        assert.deepEqual(findPersonalWords(JSON.stringify(response ?? null)), [], name);
        assert.doesNotMatch(typeof response === 'string' ? response : '', /internal error/i, name);
        requestCount += 1;
      }
    assert.ok(requestCount > 80, `${requestCount} responses`);
    assert.deepEqual(findPersonalWordsOnDisk(), []);
  });

  it('leaves no address or name in an export, which verifies, or in a new backup', async () => {
    await run('audit', 'export', pathTo('log.jsonl'), '--reason', 'yearly');
    assert.deepEqual(findPersonalWords(readFileSync(pathTo('log.jsonl'))), []);
    assert.match(await run('audit', 'verify', pathTo('log.jsonl')), /redacted/);
    writeFileSync(pathTo('backup.key'), execFileSync('age-keygen', { stdio: 'pipe' }));
    const key = execFileSync('age-keygen', ['-y', pathTo('backup.key')], { encoding: 'utf8' }).trim();
    mkdirSync(pathTo('backups'));
    await run('backup', 'set', '--keys', key, '--to', pathTo('backups'), '--reason', 'plan');
    const readBackupOutcome = async () =>
      (await query<{ runs: { end?: { outcome: string } }[] }>('backups.state')).runs[0]?.end?.outcome;
    await waitUntil(async () => (await readBackupOutcome()) !== undefined);
    assert.equal(await readBackupOutcome(), 'tested');
    const [backup] = globSync(pathTo('backups/*.age'));
    const archive = gunzipSync(
      execFileSync('age', ['--decrypt', '-i', pathTo('backup.key'), backup!], { maxBuffer: 1 << 26 }),
    );
    assert.ok(archive.includes(alice));
    assert.deepEqual(findPersonalWords(archive), []);
  });

  it("keeps other people's passwords, and lets the external user start afresh", async () => {
    const { rows } = await query<{ rows: { sender: string }[] }>('pdf.pairs', { search: otherPatient });
    const { sender } = rows.find((row) => row.sender !== alice)!;
    assert.match(sender, /^erased-\w+@example\.org$/);
    const revealed = await change('pdf.show', {
      sender,
      recipient: otherPatient,
      number: 1,
      reason: 'forgotten',
    });
    assert.ok(JSON.stringify(revealed).includes(earlier.pdf));

    assert.equal((await stage.visitor().signIn(patient, earlier.webmail)).status, 403);
    const password = extractPdfPassword(await send(alice, patient, 'webmail'), patient);
    await waitUntil(async () => (await stage.visitor().signIn(patient, password)).status === 303);
    assert.equal((await query<{ rows: unknown[] }>('mails.list', { search: patient })).rows.length, 1);
  });

  it('leaves no unclassified file in the data folder', () => {
    assertFilesClassified(stage.gateway.layout);
  });
});
