/** The add-in's back end and HTTP routes, with the real event log and `keys` process. Lookups and emails are simulated. */
import assert from 'node:assert/strict';
import fastify from 'fastify';
import { addInPreviewSetting } from '#domain/admin/settings/log-settings.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { parseRuleSet } from '#domain/policy/rules/rule-set.ts';
import { RULE_SET_STREAM, ruleSetDecider } from '#domain/policy/rules/rule-set-record.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { perform, recordSetting } from '#node/admin/server/api/service-deps.ts';
import { createDirectoryCache } from '#node/mail/directory/directory-cache.ts';
import type { MainPort } from '#node/mail/pipeline/contracts/requests.ts';
import { type AddInPorts, createAddInBackend } from '#node/mail/protect/partners/add-in/add-in-backend.ts';
import type { TlsLookupResult } from '#node/mail/tls-method/tls-lookup.ts';
import { ADD_IN_API_PREFIX, serveAddInApi } from '#node/partners/add-in/serve-api.ts';
import { serveAddInFiles } from '#node/partners/add-in/serve-files.ts';
import { rejectCrossSitePosts } from '#node/partners/page-kit/http.ts';
import { createPdfKeysClient } from '#node/pki/keys/client.ts';
import { rejectUnknownMethod, withOverrides } from '#node/platform/ipc/port.ts';
import { openMarkStore } from '#node/storage/conversations/mark-store.ts';
import type { FindCorrespondents } from '#node/storage/trace/deliveries.ts';
import { addInClient } from '#test/support/gateway/add-in.ts';
import { realParts } from '#test/support/node/admin/server/real-parts.ts';

export type AddInStage = Awaited<ReturnType<typeof addInStage>>;

/** The preview is off, and the log is in its first format. */
export async function addInStage() {
  const real = await realParts();
  const { parts } = real;
  const pdfKeys = createPdfKeysClient(parts.layout);
  const conversations = openMarkStore(parts.layout.conversations, parts.nowMs);
  const delivered: { recipients: string[]; zone: string; text: string }[] = [];
  /** What the simulated lookups return. */
  const world = {
    keySources: [] as string[],
    correspondents: new Set<string>(),
    findCorrespondents: (async () => null) as FindCorrespondents,
    lookUpTls: async (): Promise<TlsLookupResult> => ({ level: null, cause: '' }),
  };
  const ports: AddInPorts = {
    ...parts,
    pdfKeys,
    conversations,
    node: 'gateway-1',
    hostname: 'gateway.example.org',
    directory: createDirectoryCache({
      ...parts,
      fetch: { searchDirectory: () => assert.fail('no directory') },
    }),
    hasCorrespondedWith: async (_organisation, address) => world.correspondents.has(address),
    // Any other request, such as one that queries a key server, fails the test.
    lookUp: withOverrides<MainPort>(rejectUnknownMethod, {
      keySources: () => ({ sources: world.keySources, waitMs: 0 }),
      correspondents: (request) => world.findCorrespondents(request),
      tlsMethod: () => world.lookUpTls(),
    }),
    async write({ to, zone, buildChunks }) {
      const text = Buffer.from(concatChunks(buildChunks('<code@example.org>'))).toString('latin1');
      delivered.push({ recipients: [to], zone, text });
    },
  };
  const backend = createAddInBackend(ports);
  const app = fastify();
  rejectCrossSitePosts(app, ADD_IN_API_PREFIX);
  serveAddInFiles(app, backend);
  serveAddInApi(app, backend, parts.log);
  const origin = await app.listen({ host: '127.0.0.1', port: 0 });
  const asActor = () => real.asActor('cli');

  async function publish(source: object): Promise<void> {
    const parsed = parseRuleSet({ version: 1, ...source });
    assert.ok('ruleSet' in parsed, JSON.stringify(parsed));
    await perform(
      parts,
      ruleSetDecider,
      RULE_SET_STREAM,
      { type: 'SaveRuleSetDraft', book: parsed.ruleSet },
      asActor(),
    );
    await perform(parts, ruleSetDecider, RULE_SET_STREAM, { type: 'PublishRuleSetDraft' }, asActor());
  }
  await publish(DEFAULT_RULE_SET);

  return {
    ...addInClient({ delivered, output: () => '' }, `${origin}/add-in/`),
    app,
    parts,
    ports,
    world,
    delivered,
    asActor,
    publish,
    advance: real.advance,
    setPreview: (isOn: boolean) => recordSetting(parts, addInPreviewSetting, isOn, asActor()),
    async stop(): Promise<void> {
      await app.close();
      pdfKeys.close();
      await conversations.close();
      await real.stop();
    },
  };
}
