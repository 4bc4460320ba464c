/** `sealgate key-servers`: where the gateway looks up the keys of recipients. */

import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api, Input } from '#node/admin/client/api.ts';
import {
  arg,
  type Commands,
  command,
  flag,
  option,
  optionalArg,
  reason,
  UsageError,
} from '../core/command.ts';
import { ldapOptions, readLdapCredentials } from '../core/ldap.ts';
import { table } from '../core/output.ts';
import { caFile, list, omitUndefined, oneOf, orEmpty, serverCaFile } from '../core/values.ts';

type Search = Input<'keySearch.set'>['search'];

const fetchSearch = async (api: Api) => (await api.keySearch.state.query()).search;

export const commands: Commands = {
  'key-servers list': command({
    summary: 'List key servers in the order in which they are queried',
    supportsAt: true,
    async run({ api, print }) {
      const search = await fetchSearch(api);
      const { sources, waitMs, never: excluded } = search;
      if (sources.length === 0)
        return print(search, 'No key servers are configured. See: sealgate key-servers add');
      print(
        search,
        table(sources, {
          name: (s) => s.name,
          kind: (s) => s.kind,
          server: (s) => ('server' in s ? s.server : "the recipient's own"),
          for: (s) => s.addresses.join(' ') || 'everyone',
          'its keys are': (s) => (s.vouches ? 'used at once' : 'checked first'),
        }),
        `Each lookup waits ${waitMs / 1000} seconds at most.`,
        excluded.length > 0 && `Never looked up: ${excluded.join(' ')}`,
      );
    },
  }),

  'key-servers add': command({
    summary: 'Add a key server',
    details: "wkd and dane query the recipient's own domain, so they take no SERVER.",
    args: { kind: arg(oneOf(['wkd', 'ldap', 'dane', 'vks', 'hkp'])), server: optionalArg('SERVER') },
    options: {
      name: option('NAME', 'Name (default: the host name)', ''),
      for: option(list('ADDRESS'), 'Query it only for these addresses or domains', ''),
      trusted: flag('Use its keys without further checks'),
      ...ldapOptions,
      caFile: option(orEmpty(caFile), serverCaFile.description),
      reason,
    },
    async run({ api, print }, input) {
      const { kind, server, reason, startTls, base, filter } = input;
      const hasServer = kind !== 'wkd' && kind !== 'dane';
      if (hasServer !== (server !== undefined))
        throw new UsageError(
          hasServer ? `${kind} needs a server` : `${kind} queries the recipient's own server`,
        );
      const search = await fetchSearch(api);
      const name = input.name || (server ?? kind).replace(/^\w+:\/\//, '');
      const source = {
        kind,
        name,
        addresses: input.for,
        // A domain is authoritative for its own keys.
        vouches: input.trusted || !hasServer,
        ...(hasServer && { server, authority: input.caFile ?? null }),
        ...(kind === 'ldap' && {
          startTls,
          base,
          filter,
          user: readLdapCredentials({ ...input, user: input.user || undefined }),
        }),
      };
      await api.keySearch.set.mutate({
        search: { ...search, sources: [...search.sources, source] } as Search,
        reason,
      });
      print({ name }, `added: ${name}`);
    },
  }),

  'key-servers remove': command({
    summary: 'Remove a key server',
    args: { name: arg('NAME') },
    options: { reason },
    async run({ api, print }, { name, reason }) {
      const search = await fetchSearch(api);
      const sources = search.sources.filter((source) => source.name.toLowerCase() !== name.toLowerCase());
      if (sources.length === search.sources.length)
        throw new CommandFailed(`There is no key server ${name}. See: sealgate key-servers`);
      await api.keySearch.set.mutate({ search: { ...search, sources }, reason });
      print({ name }, 'removed');
    },
  }),

  'key-servers limits': command({
    summary: 'Set the lookup timeout, and the addresses that are never looked up',
    options: {
      never: option(list('ADDRESS'), 'Addresses or domains that are never looked up'),
      wait: option(
        { placeholder: 'SECONDS', factor: 1000, parse: (text: string) => Number(text) * 1000 },
        'Timeout for one lookup on all servers',
      ),
      reason,
    },
    async run({ api, print }, { never: excluded, wait: waitMs, reason }) {
      if (!excluded && waitMs === undefined) throw new UsageError('--never or --wait is required');
      const search = { ...(await fetchSearch(api)), ...omitUndefined({ never: excluded, waitMs }) };
      await api.keySearch.set.mutate({ search, reason });
      print(search, 'changed');
    },
  }),
};
