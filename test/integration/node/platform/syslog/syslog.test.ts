/** Sending log lines to a real rsyslog, to a server that is down or stalled, and to the journal. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, fstatSync, openSync, readFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { after, before, it } from 'node:test';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { parseSyslogAddress } from '#node/platform/config/syslog-address.ts';
import { openSyslog } from '#node/platform/syslog/syslog-connection.ts';
import type { SyslogMessage } from '#node/platform/syslog/syslog-message.ts';
import { createSyslogSender } from '#node/platform/syslog/syslog-sender.ts';
import { freePort } from '#test/support/free-port.ts';
import { type Rsyslog, rsyslog } from '#test/support/gateway/rsyslog.ts';
import { until } from '#test/support/gateway/until.ts';

const TIMEOUT_MS = 60_000;
let server: Rsyslog;
before(async () => {
  server = await rsyslog();
  await server.start();
});
after(() => server?.remove());

const logLine = (text: string): SyslogMessage => ({ severity: 4, atMs: Date.now(), kind: 'log', text });

function senderTo(address: string, logs: object = { tlsCaFile: server.caFile, facility: 'local3' }) {
  const states: (string | null)[] = [];
  const open = () => openSyslog(parseSyslogAddress(address)!, settingsSchema.parse({ logs }));
  return { states, ...createSyslogSender(open, (problem) => states.push(problem)) };
}

for (const transport of ['udp', 'tcp', 'tls', 'unix'] as const) {
  it(`sends lines that rsyslog reads with its default parsers, over ${transport}`, async (t) => {
    const sender = senderTo(server.addresses[transport]);
    t.after(sender.close);
    const text = `{"msg":"Grüße by ${transport}"}`;
    sender.push(logLine(`${transport} long ${'ü'.repeat(9000)}`));
    sender.push(logLine(text));
    const format = transport === 'unix' ? { version: '0', id: '-' } : { version: '1', id: 'log' };
    const expected = { priority: 'local3.warning', app: 'sealgate', text, ...format };
    assert.deepEqual(await server.message(text), expected);
    assert.match((await server.message(`${transport} long`)).text, /long ü{3000,4000}$/);
    assert.deepEqual(sender.states, []);
  });
}

it('reports a server that is unreachable or not trusted', async (t) => {
  const port = await freePort();
  const cases = [
    [`tcp://127.0.0.1:${port}`, /ECONNREFUSED/],
    [`udp://127.0.0.1:${port}`, /ECONNREFUSED/],
    [`${server.addresses.unix}.none`, /log\.none/],
    [server.addresses.tls, /self-signed/],
  ] as const;
  for (const [address, problem] of cases) {
    const sender = senderTo(address, {});
    t.after(sender.close);
    const hasReported = (): boolean => {
      sender.push(logLine('for a stranger'));
      return sender.states.length > 0;
    };
    await until(hasReported, TIMEOUT_MS, () => address);
    assert.match(sender.states[0] ?? '', problem);
  }
  assert.ok(!server.heard().some(({ text }) => text.includes('for a stranger')));
});

it('drops and counts what a slow server does not accept', async (t) => {
  const slow = createServer().listen(0, '127.0.0.1');
  await once(slow, 'listening');
  const sender = senderTo(`tcp://127.0.0.1:${(slow.address() as AddressInfo).port}`);
  t.after(() => sender.close().then(() => slow.close()));
  const lineCount = 3_000;
  for (let n = 0; n < lineCount; n++) sender.push(logLine(`kept ${'x'.repeat(2_000)}`));
  const [socket] = (await once(slow, 'connection')) as [Socket];
  let received = '';
  socket.on('data', (piece) => {
    received += piece;
  });
  const countAccountedLines = (): number =>
    received.split('kept ').length - 1 + Number(/"lines":(\d+)/.exec(received)?.[1]);
  await until(
    () => countAccountedLines() === lineCount,
    TIMEOUT_MS,
    () => `${countAccountedLines()} lines`,
  );
});

it('prefixes the priority only for the journal, also in a confined process', () => {
  const path = `${server.caFile}.stderr`;
  const fd = openSync(path, 'w');
  const { dev, ino } = fstatSync(fd);
  const script = "(await import('#node/platform/runtime/log.ts')).createProcessLog('x').error('broken')";
  const args = ['--no-warnings', '--permission', '--allow-fs-read=*', '--input-type=module', '-e', script];
  for (const JOURNAL_STREAM of [`${dev}:${ino}`, '1:1'])
    spawnSync(process.execPath, args, { stdio: ['ignore', 'ignore', fd], env: { JOURNAL_STREAM } });
  closeSync(fd);
  assert.match(readFileSync(path, 'utf8'), /^<3>\{"level":50,.*"broken"\}\n\{"level":50,.*\n$/);
});
