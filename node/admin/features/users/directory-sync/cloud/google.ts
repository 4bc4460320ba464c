/** Reads users and groups from Google Workspace, through the Admin SDK's Directory API and domain-wide delegation. */
import { z } from 'zod';
import { type CloudDirectory, endpointsOf } from '#domain/users/cloud-directory.ts';
import {
  allPages,
  type CloudApi,
  CloudFailure,
  type CloudProtocol,
  type Page,
  parsed,
  quoted,
} from './cloud-api.ts';
import {
  type CloudContents,
  type CloudQuery,
  type CloudUser,
  type Member,
  withMembers,
} from './cloud-entries.ts';
import { assertion, googleCredential } from './credentials.ts';

const SCOPES = ['user', 'group'].map(
  (what) => `https://www.googleapis.com/auth/admin.directory.${what}.readonly`,
);
const PAGE_SIZES = { users: 500, groups: 200, members: 200 };

function signInFailure(error: string, description: string): CloudFailure {
  const detail = `(${quoted(description || error)})`;
  if (error === 'unauthorized_client' || error === 'access_denied')
    return new CloudFailure(
      'permission',
      `delegate the scopes ${SCOPES.join(',')} to the service account ${detail}`,
    );
  if (/signature/i.test(description))
    return new CloudFailure(
      'secret-expired',
      `the key has expired or was deleted: enter a new one ${detail}`,
    );
  if (/invalid email|not a valid email/i.test(description))
    return new CloudFailure('sign-in', `the administrator's account does not exist ${detail}`);
  if (/timeframe/i.test(description))
    return new CloudFailure('sign-in', `the gateway's clock is wrong ${detail}`);
  return new CloudFailure('sign-in', `sign-in failed ${detail}`);
}

/** `cloud.secret` is plaintext. */
export function googleProtocol(cloud: Extract<CloudDirectory, { provider: 'google' }>): CloudProtocol {
  const { signInUrl, apiUrl } = endpointsOf(cloud);
  const tokenUrl = `${signInUrl}/token`;
  const { account, keyId, key } = googleCredential(cloud.secret);
  const claims = { iss: account, sub: cloud.admin, scope: SCOPES.join(' '), aud: tokenUrl };
  return {
    ...{ apiUrl, tokenUrl, signInFailure },
    permissions: 'enable the Admin SDK API, and give the administrator a role that may read users and groups',
    grant: (nowMs) => ({
      grant_type: 'urn:ietf:params:oauth:grant-type:jwt-bearer',
      assertion: assertion(key, { alg: 'RS256', kid: keyId }, claims, nowMs),
    }),
  };
}

const text = z.string().optional();
const flag = z.boolean().optional();
const aliases = {
  aliases: z.array(z.string()).default([]),
  nonEditableAliases: z.array(z.string()).default([]),
};
const userSchema = z.object({
  ...{ id: z.string().min(1), primaryEmail: z.string(), ...aliases, suspended: flag, archived: flag },
  name: z.object({ fullName: text, givenName: text, familyName: text }).default({}),
  orgUnitPath: text,
  organizations: z.array(z.record(z.string(), z.unknown())).default([]),
  phones: z.array(z.object({ type: text, value: text })).default([]),
});
const groupSchema = z.object({ id: z.string().min(1), email: z.string(), name: text, ...aliases });
const memberSchema = z.object({ id: text, email: text, type: text });

interface Listing<T> {
  readonly what: keyof typeof PAGE_SIZES;
  readonly path: string;
  readonly item: z.ZodType<T> & { readonly shape: object };
  readonly parameters?: Record<string, string>;
  /** The statuses that stand for an empty list. */
  readonly expected?: readonly number[];
}

async function list<T>(api: CloudApi, listing: Listing<T>, sampleSize: number | undefined): Promise<T[]> {
  const { what, path, item, parameters, expected = [] } = listing;
  const query = new URLSearchParams({
    ...parameters,
    maxResults: String(sampleSize ?? PAGE_SIZES[what]),
    fields: `kind,nextPageToken,${what}(${Object.keys(item.shape).join(',')})`,
  });
  const url = `/admin/directory/v1/${path}?${query}`;
  // An empty list is omitted, so only `kind` tells it from a response of something else.
  const schema = z.looseObject({ kind: z.literal(`admin#directory#${what}`), nextPageToken: text });
  const pageOf = (body: unknown): Page<T> => {
    const page = parsed(schema, body);
    const token = sampleSize === undefined && page.nextPageToken;
    const next = token ? `${url}&pageToken=${encodeURIComponent(token)}` : undefined;
    return { items: parsed(z.array(item), page[what] ?? []), next };
  };
  const first = await api.call(url, { expected });
  if (first.status !== 200) return [];
  return allPages(pageOf(first.body), async (next) => pageOf((await api.call(next)).body));
}

function userOf(user: z.infer<typeof userSchema>): CloudUser {
  const { id, name, organizations, phones, orgUnitPath } = user;
  const job = organizations.find(({ primary }) => primary === true) ?? organizations[0] ?? {};
  return {
    ...{ id, name: name.fullName ?? '', state: user.suspended || user.archived ? 'disabled' : 'active' },
    addresses: [user.primaryEmail, ...user.aliases, ...user.nonEditableAliases],
    attributes: {
      ...{ department: job.department, title: job.title, company: job.name, employeeType: job.description },
      ...{ costCenter: job.costCenter, location: job.location, orgUnitPath },
      ...{ givenName: name.givenName, sn: name.familyName },
      mobile: phones.filter(({ type }) => type?.endsWith('mobile')).map(({ value }) => value),
    },
  };
}

export async function readGoogle(api: CloudApi, query: CloudQuery): Promise<CloudContents> {
  const { peopleFilter, groupsFilter, sampleSize } = query;
  const listAll = <T>(what: 'users' | 'groups', item: Listing<T>['item'], filter: string): Promise<T[]> => {
    const parameters = { customer: 'my_customer', ...(filter && { query: filter }) };
    return list(api, { what, path: what, item, parameters }, sampleSize);
  };
  const users = (await listAll('users', userSchema, peopleFilter)).map(userOf);
  const listed = (await listAll('groups', groupSchema, groupsFilter)).map((group) => ({
    ...{ id: group.id, name: group.name || group.email },
    addresses: [group.email, ...group.aliases, ...group.nonEditableAliases],
  }));
  const domainOf = (address: string): string => address.slice(address.lastIndexOf('@')).toLowerCase();
  const domains = new Set([...users, ...listed].flatMap(({ addresses }) => addresses.map(domainOf)));
  const everybody = users.map(({ id }): Member => ({ id, isGroup: false }));
  /** Nested groups in an unknown domain, which is either a secondary one or another customer's. */
  const possiblyForeign = new Set<string>();
  const membersOf = async (group: string): Promise<Member[]> => {
    const path = `groups/${encodeURIComponent(group)}/members`;
    // A group may have been deleted since it was listed, and another customer's cannot be read.
    const expected = possiblyForeign.has(group) ? [403, 404] : [404];
    const members = await list(api, { what: 'members', path, item: memberSchema, expected }, sampleSize);
    return members.flatMap(({ email = '', id = email, type }): Member[] => {
      if (type === 'CUSTOMER') return everybody; // "All users in the organisation".
      // A user whom the filter left out stays out.
      const isExternal = email !== '' && !domains.has(domainOf(email));
      if (!isExternal) return [{ id, isGroup: type === 'GROUP' }];
      if (type !== 'GROUP') return [{ id, isGroup: false, address: email }];
      possiblyForeign.add(id);
      // Its address is a member whether or not it can be read.
      return [
        { id, isGroup: true },
        { id: `${id}-address`, isGroup: false, address: email },
      ];
    });
  };
  const { groups, outsiders } = await withMembers(listed, (ids) => Promise.all(ids.map(membersOf)));
  return { users: [...outsiders, ...users], groups, hiddenGroups: [], unknownMailboxes: [] };
}
