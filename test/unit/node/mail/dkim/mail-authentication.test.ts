/** Which incoming messages are checked with SPF, DKIM and DMARC. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createMailAuthentication } from '#node/mail/dkim/mail-authentication.ts';

/** Whether the message gets as far as the configuration of the checks, which is the first step. */
async function isConsidered(listener: string, authenticatedAs: string | null): Promise<boolean> {
  let wasConfigurationRead = false;
  const signing = () => {
    wasConfigurationRead = true;
    return { checks: { listeners: [] } };
  };
  const message = { header: { session: { zone: 'outside', listener, authenticatedAs } } };
  await createMailAuthentication({ signing } as never).check(message as never);
  return wasConfigurationRead;
}

it('skips messages that were written in a browser', async () => {
  for (const listener of ['portal', 'webmail', 'contact-page', 'upload-link'])
    assert.equal(await isConsidered(listener, 'mia@client.example'), false, listener);
});

it('does not skip SMTP, even on a listener that is named like a page', async () => {
  assert.equal(await isConsidered('outside', 'mia@client.example'), true);
  assert.equal(await isConsidered('webmail', null), true);
});
