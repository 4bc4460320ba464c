/** A domain's branding: how it is stored, scaled, selected and shown. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decode, encode } from 'jpeg-js';
import { encodeEvent } from '#domain/kernel/decider.ts';
import { telUrl } from '#domain/partners/notices/contact-details.ts';
import { templateDecider, templateSchema } from '#domain/partners/pdf/template-record.ts';
import { scopedPdf } from '#node/admin/features/access/organisations/scoped-pdf.ts';
import { SCREEN_LOGO_CHARS_MAX, scaleLogoForScreen } from '#node/formats/pdf/image/screen-logo.ts';
import { brandFooter } from '#node/partners/page-kit/brand-parts.ts';
import { toBranding } from '#node/partners/page-kit/branding.ts';
import {
  findOwnDomain,
  selectBranding,
  siteUrlForHost,
} from '#node/partners/webmail/protocol/site-branding.ts';
import { largeLogo } from '#test/support/node/formats/pdf/large-logo.ts';

describe('a template', () => {
  function storeTemplate(input: object): { schema: number; fields: string[] } {
    const command = {
      type: 'SetPdfTemplate',
      domain: 'a.example',
      template: templateSchema.parse(input),
      at: 1,
    } as const;
    const decision = templateDecider.decide(command, null);
    const [event] = decision.kind === 'accepted' ? decision.events : [];
    assert.equal(event?.type, 'PdfTemplateSet');
    return { schema: encodeEvent(templateDecider, event).schema, fields: Object.keys(event.template) };
  }

  it('stays readable for older gateways until it has contact details or a URL', () => {
    assert.deepEqual(storeTemplate({ contact: { phone: '' }, webmailUrl: null, portalUrl: null }), {
      schema: 1,
      fields: ['company', 'logo', 'accent', 'page', 'texts'],
    });
    for (const input of [
      { contact: { phone: '040 1234' } },
      { webmailUrl: 'https://a.example/' },
      { portalUrl: 'https://a.example/' },
    ])
      assert.equal(storeTemplate(input).schema, 2);
  });

  it('accepts only details that make a safe link', () => {
    for (const input of [
      { contact: { privacyUrl: 'javascript:alert(1)' } },
      { contact: { legalUrl: 'https://a.example@b.example/' } },
      { contact: { email: 'a@a.example?bcc=b@b.example' } },
      { contact: { phone: 'call us' } },
      { webmailUrl: 'http://a.example/' },
      { webmailUrl: 'https://a.example:port/' },
    ])
      assert.ok(!templateSchema.safeParse(input).success, JSON.stringify(input));
  });

  it('has its phone number linked without punctuation or trunk prefix', () => {
    assert.equal(telUrl('+44 (0)20 7946-0000'), 'tel:+442079460000');
  });

  it("keeps its URLs when it is saved by an organisation's operator, who cannot change them", async () => {
    const webmailUrl = 'https://secure.a.example/';
    const saved: unknown[] = [];
    const service = {
      templates: async () => [{ domain: 'a.example', template: templateSchema.parse({ webmailUrl }) }],
      setTemplate: async ({ template }: { template: { webmailUrl: string } }) =>
        saved.push(template.webmailUrl),
    };
    const scoped = scopedPdf(service as never, { hasRawDomain: () => true } as never);
    const save = (input: object) =>
      scoped.setTemplate({ domain: 'A.example', template: templateSchema.parse(input) }, {} as never);
    await save({ company: 'A' });
    await assert.rejects(save({ webmailUrl: 'https://other.example/' }), /whole gateway/);
    await assert.rejects(save({ portalUrl: 'https://other.example/' }), /whole gateway/);
    assert.deepEqual(saved, [webmailUrl]);
  });

  it("can be removed by an organisation's operator only if it has no URLs", async () => {
    const removed: string[] = [];
    const service = {
      templates: async () => [
        { domain: 'a.example', template: templateSchema.parse({ webmailUrl: 'https://a.example/' }) },
        { domain: 'b.example', template: templateSchema.parse({ portalUrl: 'https://b.example/' }) },
        { domain: 'c.example', template: templateSchema.parse({ company: 'C' }) },
      ],
      removeTemplate: async ({ domain }: { domain: string }) => removed.push(domain),
    };
    const scoped = scopedPdf(service as never, { hasRawDomain: () => true } as never);
    const remove = (domain: string) => scoped.removeTemplate({ domain }, {} as never);
    await assert.rejects(remove('a.example'), /whole gateway/);
    await assert.rejects(remove('b.example'), /whole gateway/);
    await remove('c.example');
    assert.deepEqual(removed, ['c.example']);
  });
});

describe('the footer of a page', () => {
  it('falls back to another language, links its addresses and escapes HTML', () => {
    const footer = '{company} <b>LLP</b>\nPrivacy: https://a.example/privacy?x=1&y=2. See www.a.example';
    const contact = {
      phone: '+49 40 1234',
      address: 'Quay <4>\nHamburg',
      legalUrl: 'https://a.example/legal',
    };
    const template = templateSchema.parse({ contact, texts: { nl: { footer } } });
    const { text } = brandFooter(toBranding(template, 'a.example', 'de'), 'de');
    assert.match(text, /Quay &lt;4&gt;<br>Hamburg/);
    assert.match(text, /a\.example &lt;b&gt;LLP&lt;\/b&gt;<br>Privacy: /);
    assert.deepEqual(
      [...text.matchAll(/href="([^"]*)"/g)].map(([, url]) => url),
      [
        'tel:+49401234',
        'https://a.example/privacy?x=1&amp;y=2',
        'https://www.a.example',
        'https://a.example/legal',
      ],
    );
    assert.match(text, />Impressum</);
  });
});

describe('a logo on screen', () => {
  function scaleLogo(logo: Parameters<typeof scaleLogoForScreen>[0]) {
    const base64 = scaleLogoForScreen(logo)?.base64 ?? assert.fail();
    assert.ok(base64.length <= SCREEN_LOGO_CHARS_MAX);
    const { width, height, data } = decode(Buffer.from(base64, 'base64'));
    const colourAt = (x: number, y: number) => {
      const green = data[(Math.floor(y * height) * width + Math.floor(x * width)) * 4 + 1] ?? 0;
      return green > 245 ? 'white' : 'dark';
    };
    return { width, height, colourAt };
  }

  it('is scaled down in proportion, on white', () => {
    const { width, height, colourAt } = scaleLogo(largeLogo());
    assert.equal(width, 528);
    assert.equal(height, 132);
    assert.equal(colourAt(0.2, 0.5), 'dark');
    assert.equal(colourAt(0.8, 0.5), 'white');
  });

  it('is turned as its Exif orientation says', () => {
    // Dark on the left. Orientation 6 turns it clockwise, which puts that side on top.
    const data = Buffer.alloc(400 * 200 * 4).map((_, i) =>
      (i >> 2) % 400 < 200 ? ((i * i) >> 3) % 90 : 255,
    );
    const jpeg = encode({ width: 400, height: 200, data }, 100).data;
    const exif = Buffer.from('ffe1001e4578696600004d4d002a000000080001011200030000000100060000', 'hex');
    const base64 = Buffer.concat([jpeg.subarray(0, 2), exif, jpeg.subarray(2)]).toString('base64');
    const { width, height, colourAt } = scaleLogo({ type: 'image/jpeg', base64 });
    assert.equal(width, 66);
    assert.equal(height, 132);
    assert.equal(colourAt(0.5, 0.2), 'dark');
    assert.equal(colourAt(0.5, 0.8), 'white');
  });

  it('is unchanged if it is small, and left out if it is large and damaged', () => {
    const small = { type: 'image/png', base64: 'AAAA' } as const;
    assert.equal(scaleLogoForScreen(small), small);
    assert.equal(
      scaleLogoForScreen({ type: 'image/png', base64: largeLogo().base64.slice(0, 50_000) }),
      null,
    );
  });
});

describe('the branding of a webmail page', () => {
  const basicBranding = { organisation: 'Basic', colour: '#000000', logo: null, footer: '' };
  const site = { colour: '#111111', logo: null, footers: { en: 'By {company}', de: '', nl: '', fr: '' } };
  const settings = {
    url: 'https://mail.a.example/',
    looks: { en: basicBranding, de: basicBranding, nl: basicBranding, fr: basicBranding },
    domains: ['a.example', 'b.example', 'kern.example'],
    sites: [
      { ...site, organisation: '', domains: ['a.example', 'b.example'] },
      { ...site, organisation: 'Kern', domains: ['kern.example'], url: 'https://secure.kern.example/' },
    ],
  };

  it("is the sender's, else the host's, else the default", () => {
    const footer = (host: string, domain?: string) =>
      selectBranding(settings, { language: 'en', host, domain }).footer;
    assert.equal(footer('secure.kern.example', 'ann@b.example'), 'By b.example');
    assert.equal(footer('Secure.Kern.example:443'), 'By Kern');
    for (const host of ['mail.a.example', 'unknown.example', '', '['])
      assert.equal(footer(host), 'By a.example');
    assert.equal(
      selectBranding({ ...settings, sites: undefined }, { language: 'en', domain: 'kern.example' }),
      basicBranding,
    );
  });

  it('trusts neither the Host field nor a display name', () => {
    assert.equal(siteUrlForHost(settings, 'unknown.example'), settings.url);
    assert.equal(findOwnDomain(settings, '"x@kern.example" <ann@B.example>'), 'b.example');
  });
});
