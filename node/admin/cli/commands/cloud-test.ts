/** `sealgate cloud test` and `test-bounce`: checks of the mail flow between the gateway and a cloud service. */

import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { Output } from '#node/admin/client/api.ts';
import { arg, type Commands, command } from '../core/command.ts';
import { printable } from '../core/output.ts';
import { oneOf } from '../core/values.ts';

const TEST_WINDOW_MS = 30 * MINUTE_MS; // New rules in a cloud service can take this long to take effect.

const testArgs = { name: arg('NAME'), direction: arg(oneOf(['in', 'out'])), address: arg('ADDRESS') };

const TEST_RESULTS: Readonly<Record<Output<'cloudGuide.find'>['state'], string>> = {
  nothing:
    'No such message has arrived in the last 30 minutes. New cloud rules can take that long to take effect. If the sender received a bounce with 5.7.1, the tenant ID or the secret is wrong.',
  'not-proven': 'The message arrived, but the cloud service did not confirm that one of its users sent it.',
  'on-its-way': 'The message is being delivered.',
  waits: 'The next server deferred the message. The gateway retries automatically.',
  held: 'The message is quarantined.',
  returned: 'The message was rejected.',
  'sent-back':
    'The route works, but a gateway rule bounced the message, for example because the recipient has no key.',
  again:
    'The message looped back to the gateway: the cloud rules do not recognise the secret. Set them up again.',
  passed: 'The message was delivered.',
};

const HINTS: Readonly<Record<string, string>> = {
  'not-attributed':
    'Exchange Online does not recognise the gateway: the connector for the return route is disabled or expects another certificate name, or that name is not a domain of the tenant.',
  'other-connector': 'Another inbound connector of the tenant requires a different certificate or address.',
  'direct-send': 'The connector for the return route does not match the certificate.',
  'too-many-hops': 'The message is looping. Turn off the rules in the cloud service.',
  'address-blocked': "The cloud service blocks the gateway's IP address.",
  'relay-denied': 'The cloud service does not relay mail for this gateway.',
  'no-connection': "Check whether a firewall blocks the gateway's connections to port 25.",
};

export const testCommands: Commands = {
  'cloud test': command({
    summary: 'Show what happened to a test message',
    details: '`out` looks for a message sent by ADDRESS in the cloud, `in` for one sent to it.',
    args: testArgs,
    async run({ api, print }, { name, direction, address }) {
      const result = await api.cloudGuide.find.query({
        name,
        test: direction,
        address,
        sinceMs: Date.now() - TEST_WINDOW_MS,
      });
      const { state, host, answer: reply, hint, spoolId } = result;
      if (direction === 'out' && state !== 'nothing' && state !== 'not-proven')
        await api.cloud.checkArrival.mutate({ name });
      print(
        result,
        TEST_RESULTS[state],
        !!reply && printable(`${host}: ${reply}`),
        hint ? HINTS[hint] : null,
        !!spoolId && `sealgate trace ${spoolId}`,
      );
      return state === 'passed';
    },
  }),

  'cloud test-bounce': command({
    summary: 'Send a test bounce over the return route',
    details: '`in` sends it to a mailbox in the cloud, `out` through the cloud to an external address.',
    args: testArgs,
    async run({ api, print }, { name, direction, address }) {
      const result = await api.cloud.sendBounce.mutate({ name, test: `bounce-${direction}`, address });
      const { taken: isAccepted, host, answer: reply, hint } = result;
      const isSmtpReply = /^[245]\d\d/.test(reply);
      const failure = isSmtpReply
        ? 'The cloud service rejected it.'
        : 'The gateway could not reach the cloud service.';
      print(
        result,
        isAccepted ? 'The cloud service accepted it.' : failure,
        printable([host, reply].filter(Boolean).join(': ')),
        hint ? HINTS[hint] : null,
      );
      return isAccepted;
    },
  }),
};
