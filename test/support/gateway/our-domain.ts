/** Adds a mail domain to the test gateway, and waits until its outside listener accepts mail for it. */
import { RawSmtpClient } from '../node/mail/receive/raw-smtp-client.ts';
import type { Gateway } from './run-gateway.ts';
import { until } from './until.ts';

const ACCEPT_TIMEOUT_MS = 30_000;

export async function addOurDomain(gateway: Gateway, domain: string): Promise<void> {
  await gateway.admin.mutate('people.addDomain', { domain, reason: 'test' });
  const acceptsRecipient = async (): Promise<boolean> => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.outsidePort);
    try {
      await smtp.expectReply('MAIL FROM:<someone@elsewhere.example>', 250);
      smtp.raw(`RCPT TO:<someone@${domain}>\r\n`);
      return (await smtp.readReply())?.code === 250;
    } finally {
      smtp.close();
    }
  };
  await until(acceptsRecipient, ACCEPT_TIMEOUT_MS, () => gateway.output());
}
