/** An upgrade removes the program's files under a running gateway, which loads some of them only on first use. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { it } from 'node:test';
import { gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { extractPdf } from '#test/support/gateway/pdf-partner.ts';
import { alice, pdfStage } from '#test/support/gateway/pdf-stage.ts';
import { runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { startResolver } from '#test/support/gateway/validating-resolver.ts';

const PROGRAM_PATHS = ['package.json', 'dist', 'node', 'node_modules', 'admin-ui/dist'];
const OPENPGP_RECIPIENT = 'carol@openpgp.example';
const PDF_RECIPIENT = 'dave@pdf.example';
const PLAIN_RECIPIENT = 'erin@plain.example';
const EXTERNAL_SENDER = 'frank@partner.example';
const SECRET = 'The results are confidential.';

const encryptIfPossible = (recipient: string, method: string) => ({
  name: method,
  when: { recipient },
  passes: [{ actions: [{ do: 'encrypt', methods: [method], otherwise: 'clear' }] }],
});

it('a message that needs a missing program file is deferred until the restart, and is then protected or checked as usual', async () => {
  await using cleanup = new AsyncDisposableStack();
  const root = mkdtempSync(resolve('.build/replaced-'));
  cleanup.defer(() => rmSync(root, { recursive: true }));
  execFileSync('cp', ['--archive', '--link', '--parents', ...PROGRAM_PATHS, root]);
  const resolver = await startResolver(
    ['org', 'example'].map((zone) => ({ zone, signed: false, records: [] })),
  );
  cleanup.defer(() => resolver.stop());
  const gnupg = gnupgPartner(OPENPGP_RECIPIENT);
  cleanup.defer(() => gnupg.remove());
  const settings = { fetch: { resolver: resolver.server } };
  const gateway = await runGateway(settings, undefined, undefined, join(root, 'dist/main.js'));
  cleanup.defer(() => gateway.remove());

  const change = (procedure: string, input: object) =>
    gateway.admin.mutate(procedure, { ...input, reason: 'test' });
  await addOurDomain(gateway, 'example.org');
  const key = gnupg.run(['--armor', '--export', OPENPGP_RECIPIENT]);
  await change('certificates.import', { fileName: 'key.asc', base64: key.toString('base64'), password: '' });
  await change('dkim.chooseChecks', { listeners: ['outside'], seals: false, sealer: null });
  await pdfStage(gateway).publish([
    encryptIfPossible(OPENPGP_RECIPIENT, 'openpgp'),
    encryptIfPossible(PDF_RECIPIENT, 'pdf'),
    { name: 'Other mail', when: { always: true }, passes: [{ actions: [{ do: 'nothing' }] }] },
  ]);

  async function send(port: number, from: string, to: string): Promise<string> {
    const mail = `From: ${from}\r\nTo: ${to}\r\nSubject: Results\r\n\r\n${SECRET}\r\n`;
    return (await submit(port, { from, to: [to], mail })).split(' ').at(-1)!;
  }
  await send(gateway.insidePort, alice, PLAIN_RECIPIENT); // Starts a worker.
  await gateway.arrival(PLAIN_RECIPIENT);

  renameSync(join(root, 'dist'), join(root, 'removed'));
  const messages = [
    [gateway.outsidePort, EXTERNAL_SENDER, alice],
    [gateway.insidePort, alice, OPENPGP_RECIPIENT],
    [gateway.insidePort, alice, PDF_RECIPIENT],
  ] as const;
  const findDelivered = () =>
    gateway.delivered.filter(({ recipients }) => !recipients.includes(PLAIN_RECIPIENT));
  for (const [port, from, to] of messages) {
    const spoolId = await send(port, from, to);
    const isDeferred = () =>
      gateway
        .output()
        .split('\n')
        .some((line) => line.includes(spoolId) && line.includes('message deferred'));
    await until(() => isDeferred() || findDelivered().length > 0, 120_000, gateway.output);
    assert.deepEqual(findDelivered(), []);
  }

  await gateway.stop();
  renameSync(join(root, 'removed'), join(root, 'dist'));
  await gateway.start();
  assert.ok(gnupg.decrypt((await gateway.arrival(OPENPGP_RECIPIENT)).text).output.includes(SECRET));
  assert.ok(extractPdf(await gateway.arrival(PDF_RECIPIENT)).includes('/Encrypt'));
  const incoming = await gateway.arrival(alice, ({ text }) => text.includes(`From: ${EXTERNAL_SENDER}`));
  assert.match(incoming.text, /\sdkim=none/);
});
