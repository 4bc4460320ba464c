/** A client from an earlier release sends whole settings without the newer fields, which must survive that. */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { pdfPolicySchema } from '#domain/partners/pdf/pdf-policy.ts';
import { templateSchema } from '#domain/partners/pdf/template-record.ts';
import { SETTING_SECTIONS } from '#node/admin/apply/setting-sections.ts';
import { pdfService } from '#node/admin/features/partners/pdf/pdf-service.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

const domain = 'example.org';
let gateway: RealParts;
let pdf: ReturnType<typeof pdfService>;
before(async () => {
  gateway = await realParts();
  pdf = pdfService(gateway.parts);
});
after(() => gateway?.stop());

const setPolicy = (input: object) =>
  pdf.setPolicy({ policy: pdfPolicySchema.parse(input) }, gateway.asActor('anna'));
const setTemplate = (input: object) =>
  pdf.setTemplate({ domain, template: templateSchema.parse(input) }, gateway.asActor('anna'));

async function apply(section: string, input: object): Promise<void> {
  const api = {
    pdf: {
      policy: { query: pdf.policy },
      templates: { query: pdf.templates },
      setPolicy: { mutate: ({ policy }) => setPolicy(policy) },
      setTemplate: { mutate: ({ template }) => setTemplate(template) },
    },
  };
  const context = { api, plannedState: {}, reportProblem: (_path, message) => assert.fail(message) };
  const steps = await SETTING_SECTIONS.find(({ name }) => name === section)?.plan(input, context as never);
  for (const step of steps ?? []) await step.run('test');
}

it('keeps `singleSignIn` until it is turned off', async () => {
  await setPolicy({ singleSignIn: true });
  await setPolicy({ bits: 100 });
  assert.partialDeepStrictEqual(gateway.parts.models.pdf.policy, { bits: 100, singleSignIn: true });
  await apply('pdfPolicy', { singleSignIn: false });
  assert.ok(!('singleSignIn' in gateway.parts.models.pdf.policy));
});

it('keeps the contact details and URLs of a template until they are removed', async () => {
  const readSavedTemplate = async () => (await pdf.templates())[0]?.template;
  const url = 'https://secure.example.org/';
  const added = { contact: { phone: '040 1234' }, webmailUrl: url, portalUrl: url };
  await setTemplate(added);
  await setTemplate({ company: 'Example' });
  assert.partialDeepStrictEqual(await readSavedTemplate(), { company: 'Example', ...added });
  await apply('pdfTemplates', { [domain]: { contact: { phone: '' }, webmailUrl: null, portalUrl: null } });
  assert.deepEqual(await readSavedTemplate(), templateSchema.parse({ company: 'Example' }));
});
