/** A protected conversation outlives the gateway on which it began. Uses real gateways and a real etcd. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ruleSetTemplate } from '#domain/policy/rule-set-templates.ts';
import { searchFiles } from '#node/storage/conversations/mark-files.ts';
import { dies } from '../support/cluster/kill-gateway.ts';
import { addDomain, ScratchCluster } from '../support/cluster/run-cluster.ts';
import { pdfStage } from '../support/gateway/pdf-stage.ts';
import type { Gateway } from '../support/gateway/run-gateway.ts';
import { until } from '../support/gateway/until.ts';

const PATIENT = 'patient@client.example';

async function send(gateway: Gateway, subject: string, headers = ''): Promise<{ id: string; text: string }> {
  const stage = pdfStage(gateway);
  const id = await stage.send({ to: [PATIENT], subject, headers });
  return { id, text: (await stage.carrierFor(PATIENT, id)).text };
}

it('encrypts replies on a gateway that joined later and has lost its majority', async (t) => {
  const cluster = await ScratchCluster.start();
  t.after(() => cluster.remove());
  const { first } = cluster;
  await addDomain(first, 'example.org');
  const { version } = await first.admin.query<{ version: number }>('policy.state');
  await first.admin.change('policy.saveDraft', { book: ruleSetTemplate('where-possible'), version });
  await first.admin.change('policy.publish', { version: version + 1, reason: 'test' });
  const early = await send(first, '[secure] Before the cluster');
  await cluster.init();
  const second = await cluster.join('gateway');
  await cluster.whole(first);
  await cluster.appears(second, 'example.org');
  const late = await send(first, '[secure] In the cluster');
  const ids = [early.id, late.id];
  const areCopied = async (): Promise<boolean> =>
    (await searchFiles(second.layout.conversations, ids)).every(Boolean);
  await until(areCopied, 60_000, () => cluster.output());
  await dies(first);

  for (const id of ids)
    assert.match((await send(second, 'Re: Test', `In-Reply-To: ${id}\r\n`)).text, /application\/pdf/);
  assert.match((await send(second, 'Lunch')).text, /The secret text/);
});
