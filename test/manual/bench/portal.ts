/**
 * The portal benchmark: the compressed size of its largest page with all resources, and its largest contentful paint in
 * Debian's Chromium.
 */
import type { PortalBackend } from '#node/partners/portal/backend/port.ts';
import { testBrowser } from '#test/support/e2e/browser.ts';
import {
  demoBranding,
  demoPortal,
  MESSAGE_KEY,
  valid,
} from '#test/support/node/partners/portal/demo-portal.ts';
import type { BenchRow } from './bench-row.ts';
import { pageFigures } from './page-figures.ts';

const backEnd: PortalBackend = {
  open: async () => ({
    kind: 'reply',
    branding: demoBranding,
    language: 'en',
    sender: valid.to[0]!,
    username: valid.username,
    isNumeric: false,
    codeMethods: [],
    charactersMin: 12,
    chosenAtMs: null,
  }),
  signIn: async () => ({ kind: 'wrong' }),
  resume: async () => null,
  sendCode: async () => ({ kind: 'unavailable' }),
  signInWithCode: async () => ({ kind: 'wrong' }),
  askSender: async () => ({ kind: 'unavailable' }),
  confirm: async () => ({ kind: 'wrong' }),
  register: async () => ({ kind: 'registered' }),
  view: async () => ({ ...valid, language: 'en' }),
  changePassword: async () => ({ kind: 'registered' }),
  setLanguage: async () => {},
  listReplies: async () => [],
  signOut: async () => ({ kind: 'ended' }),
  submit: async () => ({ kind: 'sent' }),
};

export async function bench(): Promise<BenchRow[]> {
  const portal = await demoPortal(backEnd);
  const browser = await testBrowser();
  try {
    await browser.context.addCookies([
      { name: `sealgate-portal-${MESSAGE_KEY}`, value: 'good', url: portal.url },
    ]);
    return await pageFigures(browser, `${portal.url}/reply`, 'portal: reply page');
  } finally {
    await browser.dispose();
    await portal.dispose();
  }
}
