/** `sealgate timestamps`: the servers that time-stamp signatures. */
import { arg, type Commands, command, option, reason } from '../core/command.ts';
import { listRows, mutate } from '../core/handlers.ts';
import { formatTime, printable } from '../core/output.ts';
import { base64File, passwordFile } from '../core/values.ts';

const url = arg('URL');

export const commands: Commands = {
  'timestamps list': command({
    summary: 'List time-stamping servers in the order in which they are tried',
    supportsAt: true,
    run: listRows((api) => api.timeStamps.servers.query(), {
      server: (r) => r.url,
      user: (r) => r.user,
      policy: (r) => r.policy,
      trusted: (r) => r.trusted.map(({ name }) => name).join('; ') || '-',
    }),
  }),

  'timestamps set': command({
    summary: 'Add a server, or change the given settings',
    args: { url },
    options: {
      trust: option(base64File, 'CAs of its time stamps and of its TLS certificate'),
      user: option('NAME', 'User name; requires --password-file'),
      passwordFile: option(passwordFile, "File that contains the user's password"),
      policy: option('OID', 'Time-stamping policy to request'),
      reason,
    },
    async run({ api, print }, { trust: trusted, passwordFile: password, ...input }) {
      await api.timeStamps.set.mutate({ ...input, trusted, password });
      print({ done: true }, 'done; test it with: sealgate timestamps test');
    },
  }),

  'timestamps test': command({
    summary: 'Request a time stamp from a server',
    args: { url },
    async run({ api, print }, input) {
      const result = await api.timeStamps.try.mutate(input);
      print(
        result,
        printable(
          result.ok
            ? `${formatTime(result.atMs)} UTC, by ${result.authority}, in ${result.tookMs} ms`
            : `no time stamp: ${result.why}`,
        ),
      );
      return result.ok;
    },
  }),

  'timestamps remove': command({
    summary: 'Remove a server',
    args: { url },
    options: { reason },
    run: mutate((api) => api.timeStamps.remove, 'removed', { done: true }),
  }),
};
