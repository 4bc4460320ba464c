/** Reads users and groups from Google Workspace, through the Admin SDK's Directory API and domain-wide delegation. */
import { z } from 'zod';
import { type CloudDirectory, resolveEndpoints } from '#domain/users/cloud-directory.ts';
import { parseApiResponse } from '#node/platform/oauth/cloud-response.ts';
import { createGoogleClient } from '#node/platform/oauth/google-client.ts';
import { type CloudApi, type CloudProtocol, type Page, readAllPages } from './cloud-api.ts';
import type { CloudContents, CloudQuery, CloudUser } from './cloud-entries.ts';
import { type Member, withMembers } from './group-members.ts';

const SCOPES = ['user', 'group'].map(
  (resource) => `https://www.googleapis.com/auth/admin.directory.${resource}.readonly`,
);
const PAGE_SIZES = { users: 500, groups: 200, members: 200 };

/** `cloud.secret` is plaintext. */
export function googleProtocol(cloud: Extract<CloudDirectory, { provider: 'google' }>): CloudProtocol {
  const { signInUrl, apiUrl } = resolveEndpoints(cloud);
  const delegation = { signInUrl, subject: cloud.admin, subjectRole: 'administrator', scopes: SCOPES };
  return {
    ...createGoogleClient(delegation, cloud.secret),
    apiUrl,
    permissionAdvice:
      'enable the Admin SDK API, and give the administrator a role that may read users and groups',
  };
}

const optionalString = z.string().optional();
const optionalBoolean = z.boolean().optional();
const aliasFields = {
  aliases: z.array(z.string()).default([]),
  nonEditableAliases: z.array(z.string()).default([]),
};
const userSchema = z.object({
  id: z.string().min(1),
  primaryEmail: z.string(),
  ...aliasFields,
  suspended: optionalBoolean,
  archived: optionalBoolean,
  name: z
    .object({ fullName: optionalString, givenName: optionalString, familyName: optionalString })
    .default({}),
  orgUnitPath: optionalString,
  organizations: z.array(z.record(z.string(), z.unknown())).default([]),
  phones: z.array(z.object({ type: optionalString, value: optionalString })).default([]),
});
const groupSchema = z.object({
  id: z.string().min(1),
  email: z.string(),
  name: optionalString,
  ...aliasFields,
});
const memberSchema = z.object({ id: optionalString, email: optionalString, type: optionalString });

interface Listing<T> {
  readonly resource: keyof typeof PAGE_SIZES;
  readonly path: string;
  readonly item: z.ZodType<T> & { readonly shape: object };
  readonly parameters?: Record<string, string>;
  /** The statuses that stand for an empty list. */
  readonly expected?: readonly number[];
}

async function fetchList<T>(
  api: CloudApi,
  listing: Listing<T>,
  sampleSize: number | undefined,
): Promise<T[]> {
  const { resource, path, item, parameters, expected = [] } = listing;
  const query = new URLSearchParams({
    ...parameters,
    maxResults: String(sampleSize ?? PAGE_SIZES[resource]),
    fields: `kind,nextPageToken,${resource}(${Object.keys(item.shape).join(',')})`,
  });
  const url = `/admin/directory/v1/${path}?${query}`;
  // An empty list is omitted, so only `kind` distinguishes it from an unrelated response.
  const schema = z.looseObject({
    kind: z.literal(`admin#directory#${resource}`),
    nextPageToken: optionalString,
  });
  const toPage = (body: unknown): Page<T> => {
    const page = parseApiResponse(schema, body);
    const token = sampleSize === undefined && page.nextPageToken;
    const next = token ? `${url}&pageToken=${encodeURIComponent(token)}` : undefined;
    return { items: parseApiResponse(z.array(item), page[resource] ?? []), next };
  };
  const first = await api.call(url, { expected });
  if (first.status !== 200) return [];
  return readAllPages(toPage(first.body), async (next) => toPage((await api.call(next)).body));
}

function toCloudUser(user: z.infer<typeof userSchema>): CloudUser {
  const { id, name, organizations, phones, orgUnitPath } = user;
  const organization = organizations.find(({ primary }) => primary === true) ?? organizations[0] ?? {};
  return {
    id,
    name: name.fullName ?? '',
    state: user.suspended || user.archived ? 'disabled' : 'active',
    addresses: [user.primaryEmail, ...user.aliases, ...user.nonEditableAliases],
    attributes: {
      department: organization.department,
      title: organization.title,
      company: organization.name,
      employeeType: organization.description,
      costCenter: organization.costCenter,
      location: organization.location,
      orgUnitPath,
      givenName: name.givenName,
      sn: name.familyName,
      mobile: phones.filter(({ type }) => type?.endsWith('mobile')).map(({ value }) => value),
    },
  };
}

const getDomain = (address: string): string => address.slice(address.lastIndexOf('@')).toLowerCase();

/** Returns a function that reads a group's direct members. An address outside the domains of the users and groups is external. */
function createMemberReader(
  api: CloudApi,
  users: readonly CloudUser[],
  groups: readonly { readonly addresses: readonly string[] }[],
  sampleSize: number | undefined,
): (group: string) => Promise<Member[]> {
  const domains = new Set([...users, ...groups].flatMap(({ addresses }) => addresses.map(getDomain)));
  const allUsers = users.map(({ id }): Member => ({ id, isGroup: false }));
  /** Nested groups in an unknown domain, which is either a secondary one or another customer's. */
  const possiblyForeign = new Set<string>();
  return async (group) => {
    const path = `groups/${encodeURIComponent(group)}/members`;
    // A group may have been deleted since it was listed, and another customer's cannot be read.
    const expected = possiblyForeign.has(group) ? [403, 404] : [404];
    const members = await fetchList(
      api,
      { resource: 'members', path, item: memberSchema, expected },
      sampleSize,
    );
    return members.flatMap(({ email = '', id = email, type }): Member[] => {
      if (type === 'CUSTOMER') return allUsers; // "All users in the organisation".
      // A user whom the filter left out stays out.
      const isExternal = email !== '' && !domains.has(getDomain(email));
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
}

export async function readGoogle(api: CloudApi, query: CloudQuery): Promise<CloudContents> {
  const { peopleFilter, groupsFilter, sampleSize } = query;
  const listAll = <T>(
    resource: 'users' | 'groups',
    item: Listing<T>['item'],
    filter: string,
  ): Promise<T[]> => {
    const parameters = { customer: 'my_customer', ...(filter && { query: filter }) };
    return fetchList(api, { resource, path: resource, item, parameters }, sampleSize);
  };
  const users = (await listAll('users', userSchema, peopleFilter)).map(toCloudUser);
  const listed = (await listAll('groups', groupSchema, groupsFilter)).map((group) => ({
    id: group.id,
    name: group.name || group.email,
    addresses: [group.email, ...group.aliases, ...group.nonEditableAliases],
  }));
  const readMembers = createMemberReader(api, users, listed, sampleSize);
  const { groups, externalMembers } = await withMembers(listed, (ids) => Promise.all(ids.map(readMembers)));
  return { users: [...externalMembers, ...users], groups, hiddenGroups: [], unknownMailboxes: [] };
}
