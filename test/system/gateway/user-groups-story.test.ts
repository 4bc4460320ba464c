/**
 * Group-based rules through a running gateway. A spreadsheet list decides whose mail is encrypted, a later list moves a
 * user, a large list imports in seconds, and exceeding the seat count only warns.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { DirectoryLookup } from '#domain/users/directories.ts';
import type { Replay } from '#node/admin/features/policy/decisions/replay-message.ts';
import type { DryRunDecision } from '#node/mail/pipeline/dry-run/results.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { LDAP_ADMIN, LDAP_BASE, type Slapd, startSlapd, userLdif } from '#test/support/gateway/slapd.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { cli } from '#test/support/node/admin/cli/cli-run.ts';

const WAIT_MS = 60_000;
const bob = 'bob@partner.example';
let gateway: Gateway;
let partner: OpensslPartner;

const RULES = `version: 1
rules:
  - name: Board and HR always encrypt
    when:
      all:
        - direction: outgoing
        - group: {of: sender, is: [Board, HR]}
    passes:
      - actions:
          - do: encrypt
            methods: [smime]
            otherwise: back-to-sender
  - name: Sales gets a header field
    when:
      attribute: {of: sender, name: Abteilung, matches: Vertrieb}
    passes:
      - actions:
          - {do: addHeader, name: X-Department, value: sales}
  - name: Inwards
    when: {direction: incoming}
    passes:
      - actions:
          - {do: encrypt, to: client, methods: [smime], otherwise: clear}
  - name: Others
    when: {always: true}
    passes:
      - actions:
          - do: nothing
`;

/** As German Excel saves it: with semicolons, in the Windows code page. */
const buildStaffCsv = (...rows: string[]): Buffer =>
  Buffer.from(['Name;E-Mail-Adresse;Abteilung;Gruppen', ...rows, ''].join('\r\n'), 'latin1');
const COLLEAGUES = Array.from({ length: 20 }, (_, n) => `Kollege ${n};k${n}@example.org;Technik;Alle`);

const sealgate = (...args: string[]) => cli('--data', gateway.layout.root)(...args);
async function runSuccessfully(...args: string[]): Promise<string> {
  const result = await sealgate(...args);
  assert.equal(result.code, 0, `${result.out}${result.err}`);
  return result.out;
}
function writeFile(name: string, content: string | Buffer): string {
  const path = join(gateway.folder, name);
  writeFileSync(path, content);
  return path;
}

async function sendAndReceive(from: string, subject: string): Promise<string> {
  const mail = `From: ${from}\r\nTo: ${bob}\r\nSubject: ${subject}\r\n\r\nhello\r\n`;
  await submit(gateway.insidePort, { from, to: [bob], mail });
  return (await gateway.arrival(bob, ({ text }) => text.includes(`Subject: ${subject}`))).text;
}

before(async () => {
  gateway = await runGateway({ fetch: { allowPrivate: ['127.0.0.0/8'] } });
  partner = opensslPartner(bob);
  await addOurDomain(gateway, 'example.org');
  await gateway.admin.mutate('certificates.import', {
    fileName: 'bob.pem',
    base64: partner.certificate.toString('base64'),
    password: '',
    reason: 'test',
  });
});
after(async () => {
  await gateway?.remove();
  partner?.remove();
});

describe('rules about users', () => {
  it('warn about empty groups until a list is imported', async () => {
    const rules = writeFile('rules.yaml', RULES);
    assert.match((await sealgate('policy', 'draft', rules, '--dry-run')).out, /group that matches 'Board'/);
    const list = writeFile(
      'staff.csv',
      buildStaffCsv(
        'Jörg;joerg@example.org;Geschäftsführung;Board',
        'Eva;eva@example.org;Personal;HR',
        ...COLLEAGUES,
      ),
    );
    const preview = await runSuccessfully('people', 'import', list);
    assert.match(
      preview,
      /22 new, 0 changed, 0 removed[\s\S]*Geschäftsführung[\s\S]*Nothing has been changed/,
    );
    assert.match(await runSuccessfully('people', 'show', 'eva@example.org'), /in no imported list/);
    await runSuccessfully('people', 'import', list, '--yes', '--reason', 'staff of March');
    assert.match(
      await runSuccessfully('people', 'show', 'eva@example.org'),
      /department: Personal\ngroups: HR/,
    );
    await runSuccessfully('policy', 'draft', rules);
    await runSuccessfully('policy', 'publish', '--reason', 'board and HR');
  });

  it("encrypt a group's mail and leave other mail unchanged", async () => {
    assert.match(await sendAndReceive('joerg@example.org', 'board'), /smime-type=enveloped-data/);
    assert.match(await sendAndReceive('eva@example.org', 'hr'), /smime-type=enveloped-data/);
    assert.match(await sendAndReceive('k1@example.org', 'others'), /hello/);
  });

  it('follow a user who changes group, as the dry run predicts', async () => {
    const list = writeFile(
      'april.csv',
      buildStaffCsv(
        'Jörg;joerg@example.org;Geschäftsführung;Board',
        'Eva;EVA@example.org;Vertrieb;Sales',
        ...COLLEAGUES,
      ),
    );
    const preview = await runSuccessfully('people', 'import', list);
    assert.match(preview, /eva@example\.org {2}department: Personal → Vertrieb; \+ Sales; − HR/);
    assert.match(preview, /Board and HR always encrypt: no user .* 'HR'/);
    const refused = await sealgate('people', 'import', list, '--yes', '--reason', 'Eva moves');
    assert.match(refused.err, /These rules would no longer match/);
    await runSuccessfully('people', 'import', list, '--yes', '--take-away', '--reason', 'Eva moves');
    const output = await runSuccessfully(
      'policy',
      'explain',
      '--sender',
      'eva@example.org',
      '--recipient',
      bob,
      '--json',
    );
    assert.equal((JSON.parse(output) as DryRunDecision[])[0]?.rule, 'Sales gets a header field');
    assert.match(await sendAndReceive('eva@example.org', 'moved'), /X-Department: sales[\s\S]*hello/);
  });

  it('resolve nested groups from a second file', async () => {
    const groups = writeFile(
      'groups.csv',
      'Group,Member\nBoard,Technik-Leitung\nTechnik-Leitung,k2@example.org\n',
    );
    await runSuccessfully('people', 'import', groups, '--yes', '--reason', 'new board');
    assert.match(await sendAndReceive('k2@example.org', 'nested'), /smime-type=enveloped-data/);
  });

  it('are not changed by a truncated file', async () => {
    const list = writeFile('cut.csv', buildStaffCsv('Eva;eva@example.org;Vertrieb;Sales'));
    const result = await sealgate('people', 'import', list, '--yes', '--reason', 'nightly');
    assert.equal(result.code, 1);
    assert.match(result.err, /more than 10%/);
    assert.match(await sendAndReceive('joerg@example.org', 'still board'), /smime-type=enveloped-data/);
  });

  it('enrol users from a list and create their keys, with a report of each row', async () => {
    const list = writeFile(
      'entra.csv',
      'userPrincipalName,Wer,mail,accountEnabled\nu1@example.org,In?s Roy,ines@example.org,True\nu2@example.org,=Ole,ole@example.org,False\n',
    );
    const report = writeFile('report.csv', '');
    const out = await runSuccessfully(
      'people',
      'enroll-list',
      list,
      '--map',
      'Wer=name',
      '--keys',
      'openpgp',
      '--report',
      report,
    );
    assert.match(out, /1 added, 0 already known, 1 refused/);
    assert.match(out, /line 3 \(ole@example\.org\): The account is disabled[\s\S]*-Encoding UTF8/);
    assert.match(readFileSync(report, 'utf8'), /"3","ole@example.org","'=Ole","read","disabled"/);
    assert.match(await runSuccessfully('people', 'list', '--search', 'ines'), /In\?s Roy +OpenPGP/);
  });

  it('handle 20,000 users from one file', async () => {
    const rows = Array.from(
      { length: 20_000 },
      (_, n) => `P ${n};p${n}@customer.example;Dept ${n % 60};Group ${n % 400}, Everybody`,
    );
    const list = writeFile('customers.csv', buildStaffCsv(...rows));
    await runSuccessfully('people', 'import', list, '--list', 'customers', '--yes', '--reason', 'customers');
    assert.match(
      await runSuccessfully('people', 'show', 'p19999@customer.example'),
      /groups: Everybody, Group 399/,
    );
  });
});

describe('a directory that is queried on demand', () => {
  let slapd: Slapd;
  const sockets: Socket[] = [];
  const silentServer = createServer((socket) => void sockets.push(socket));
  const getSilentUrl = (): string => `ldap://127.0.0.1:${(silentServer.address() as AddressInfo).port}`;
  const setDirectory = (server: string, lookup: object | null): Promise<unknown> =>
    gateway.admin.mutate('directories.set', {
      settings: { name: 'Office', servers: [server], user: LDAP_ADMIN, lookup },
      reason: 'test',
    });
  const send = async (from: string, subject: string): Promise<string> => {
    const mail = `From: ${from}\r\nTo: ${bob}\r\nSubject: ${subject}\r\n\r\nhello\r\n`;
    const reply = await submit(gateway.insidePort, { from, to: [bob], mail });
    return /(\S+\.\d+\.[0-9A-Z]{26})/.exec(reply)?.[1] ?? '';
  };

  before(async () => {
    slapd = await startSlapd();
    slapd.add(userLdif('Zoe', 'zoe@example.org', []));
    slapd.add(
      `dn: cn=Board,${LDAP_BASE}\nobjectClass: groupOfNames\ncn: Board\nmember: cn=Zoe,${LDAP_BASE}\n`,
    );
    await new Promise<void>((resolve) => silentServer.listen(0, '127.0.0.1', resolve));
  });
  after(async () => {
    await slapd?.stop();
    for (const socket of sockets) socket.destroy();
    silentServer.close();
  });

  it('supplies the groups of a user who is in no imported list, and the decision can be replayed without it', async () => {
    await setDirectory(slapd.url, null);
    const args = ['directories', 'ask', 'office'];
    const wrong = await sealgate(...args, 'yes', '--wait-minutes', 'ten', '--reason', 'new colleagues');
    assert.match(wrong.err, /--wait-minutes must be a number/);
    const options = ['--partners', 'client.example, jo@other.example', '--if-silent', 'strictest'];
    const output = await runSuccessfully(...args, 'yes', ...options, '--reason', 'new colleagues', '--json');
    const { lookup } = JSON.parse(output) as { lookup: DirectoryLookup };
    assert.deepEqual(lookup.partners, ['client.example', 'jo@other.example']);
    assert.equal(lookup.otherwise, 'strictest');
    const again = await runSuccessfully(
      ...args,
      'yes',
      '--if-silent',
      'hold',
      '--partners',
      'none',
      '--reason',
      'hold',
      '--json',
    );
    assert.deepEqual(JSON.parse(again).lookup, { ...lookup, partners: [], otherwise: 'hold' });
    const spoolId = await send('zoe@example.org', 'of the directory');
    const arrived = await gateway.arrival(bob, ({ text }) => text.includes('Subject: of the directory'));
    assert.match(arrived.text, /smime-type=enveloped-data/);
    assert.match(await sendAndReceive('yan@example.org', 'of nobody'), /hello/);
    assert.match(
      await runSuccessfully('people', 'show', 'zoe@example.org'),
      /groups: Board\n.*directory Office/,
    );
    await setDirectory(getSilentUrl(), { waitMinutes: 0, lastKnownHours: 0 });
    let replay: Replay | null = null;
    await until(
      async () => {
        replay = await gateway.admin.mutate<Replay>('decisions.replay', { spoolId });
        return replay.missing.length === 0;
      },
      WAIT_MS,
      () => `no record: ${JSON.stringify(replay)}`,
    );
    assert.match(JSON.stringify(replay), /Board and HR always encrypt/);
  });

  it('delays only the messages that depend on it while it is unreachable', async () => {
    await send('zoe@example.org', 'in doubt');
    assert.match(await sendAndReceive('joerg@example.org', 'of the list'), /smime-type=enveloped-data/);
    await until(
      async () => /person-unknown/.test(JSON.stringify(await gateway.admin.query('queue.held'))),
      WAIT_MS,
      () => gateway.output(),
    );
    assert.ok(!gateway.delivered.some(({ text }) => text.includes('Subject: in doubt')));
    const output = await sealgate('people', 'show', 'zoe@example.org');
    assert.equal(output.code, 1);
    assert.match(output.out, /incomplete: no response from the directory Office/);
    await setDirectory(slapd.url, {});
    const arrived = await gateway.arrival(bob, ({ text }) => text.includes('Subject: in doubt'));
    assert.match(arrived.text, /smime-type=enveloped-data/);
  });

  it("supplies a mail client's certificate for incoming mail, and receives the gateway's certificates", async (t) => {
    const yara = 'yara@example.org';
    const mailClient = opensslPartner(yara);
    t.after(() => mailClient.remove());
    slapd.add(userLdif('Yara', yara, [new X509Certificate(mailClient.certificate).raw]));
    await gateway.admin.mutate('certificates.createKeys', {
      address: yara,
      technology: 'smime',
      reason: 'test',
    });
    await runSuccessfully(
      'directories',
      'change',
      'office',
      slapd.secureUrl,
      '--authority',
      writeFile('ca.pem', slapd.certificate),
      '--password-file',
      writeFile('secret', LDAP_ADMIN.password),
      '--list',
      'office',
      '--group-list',
      'teams',
      '--certificates',
      'yes',
      '--publish',
      'outlook',
      '--reason',
      'Outlook',
    );
    assert.match(
      await runSuccessfully('directories', 'preview', 'office'),
      /Mail client certificates: 1 user; 1 new.*\n.*yara@/,
    );
    const sync = () => runSuccessfully('directories', 'sync', 'office', '--yes', '--reason', 'looked at it');
    assert.match(await sync(), /1 get a certificate/);
    assert.match(await sync(), /1 user; 0 new or changed, 0 removed\n.*\n0 get a certificate/);
    const mail = `From: ${bob}\r\nTo: ${yara}\r\nSubject: inwards\r\n\r\nthe secret plan\r\n`;
    await submit(gateway.outsidePort, { from: bob, to: [yara], mail });
    const { text } = await gateway.arrival(yara, (message) => message.text.includes('Subject: inwards'));
    const decrypted = mailClient.run(['cms', '-decrypt', '-inkey', 'key.pem', '-recip', 'cert.pem'], text);
    assert.match(decrypted.toString(), /the secret plan/);
  });
});

describe('the number of seats', () => {
  it('warns when it is exceeded, but stops no mail', async () => {
    await runSuccessfully('people', 'enroll', 'one@example.org', '--name', 'One');
    await runSuccessfully('people', 'enroll', 'two@example.org', '--name', 'Two');
    const result = await sealgate('people', 'seats', '--limit', '1', '--reason', 'contract');
    assert.match(result.out, /^\d+ of 1/);
    assert.match((await sealgate('status')).out, /More users than seats: \d+ of 1\./);
    assert.match(await sendAndReceive('joerg@example.org', 'beyond the seats'), /smime-type=enveloped-data/);
  });
});
