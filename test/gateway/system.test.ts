/** A running gateway under its operator's hand: restarts, changed settings, run levels, the log level. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { answers } from '#node/ipc/answers.ts';
import { lastHolder } from '#node/owner/process-lock.ts';
import { type SupervisorClient, supervisorClient } from '#node/owner/supervisor-client.ts';
import { freePort } from '../free-port.ts';
import { type Gateway, runGateway } from './run-gateway.ts';

let gateway: Gateway;
let supervisor: SupervisorClient;
const pidOf = (name: string): number | undefined => lastHolder(gateway.layout.root, name)?.pid;

before(async () => {
  gateway = await runGateway();
  supervisor = supervisorClient(gateway.layout);
});
after(() => gateway.remove());

describe('the supervisor', () => {
  it('touches nothing while the settings are wrong', async () => {
    const text = readFileSync(gateway.settingsFile, 'utf8');
    const before = pidOf('send');
    writeFileSync(gateway.settingsFile, `${text}colour: blue\n`);
    const answer = await supervisor.restart('send');
    writeFileSync(gateway.settingsFile, text);
    assert.match(answer.kind === 'refused' ? answer.problem : '', /sealgate\.yaml:\d+/);
    assert.equal(pidOf('send'), before);
  });

  it('puts the former settings back when a process cannot start with the new ones', async () => {
    const text = readFileSync(gateway.settingsFile, 'utf8');
    const [ledger, web] = [pidOf('ledger'), pidOf('web')];
    const port = await freePort();
    const taken = new URL(gateway.webUrl).port;
    writeFileSync(
      gateway.settingsFile,
      `${text.replace(`${gateway.insidePort}`, taken)}portal: { port: ${port} }\n`,
    );
    const answer = await supervisor.reload({ path: gateway.settingsFile, text });
    assert.ok(answer.kind === 'done' && answer.undone && answer.restarted.includes('portal'));
    assert.deepEqual(
      answer.failed.map(({ name }) => name),
      ['receive'],
    );
    assert.match(answer.failed[0]?.problem ?? '', /receive\.listeners\.0\.port: .* is in use/);
    assert.equal(readFileSync(gateway.settingsFile, 'utf8'), text);
    assert.ok(await answers({ host: '127.0.0.1', port: gateway.insidePort }));
    assert.ok(!(await answers({ host: '127.0.0.1', port })));
    assert.deepEqual([pidOf('ledger'), pidOf('web')], [ledger, web]);
  });
});
