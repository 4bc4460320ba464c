/** A new gateway accepts mail before its own CA has issued the certificate for STARTTLS. */
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';

export function untilStartTls(gateway: Gateway): Promise<void> {
  const isOffered = async (): Promise<boolean> => {
    const smtp = await RawSmtpClient.connectAndGreet(gateway.outsidePort);
    smtp.raw('STARTTLS\r\n');
    return (await smtp.readReply().finally(() => smtp.close()))?.code === 220;
  };
  return until(isOffered, 90_000, () => gateway.output());
}
