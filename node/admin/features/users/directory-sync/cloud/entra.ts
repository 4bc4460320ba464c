/** Reads users and groups from Microsoft Entra ID, through Microsoft Graph v1.0 and the client credentials grant. */
import { z } from 'zod';
import { type CloudDirectory, resolveEndpoints } from '#domain/users/cloud-directory.ts';
import { type ApiResponse, CloudFailure, parseApiResponse } from '#node/platform/oauth/cloud-response.ts';
import { createEntraClient } from '#node/platform/oauth/entra-client.ts';
import type { CloudApi, CloudProtocol } from './cloud-api.ts';
import type { CloudContents, CloudQuery, CloudUser } from './cloud-entries.ts';
import { buildListPath, createPager, getBatched, optionalString, PAGE_SIZE } from './graph-requests.ts';
import { type Member, withMembers } from './group-members.ts';

type EntraDirectory = Extract<CloudDirectory, { provider: 'entra' }>;

const PROBE_ACCOUNTS = 5;
const PERMISSION_ADVICE =
  'grant the application permissions User.Read.All and GroupMember.Read.All, with admin consent';

/** `cloud.secret` is plaintext. */
export function entraProtocol(cloud: EntraDirectory): CloudProtocol {
  const { signInUrl, apiUrl } = resolveEndpoints(cloud);
  const { tenant, clientId } = cloud;
  const scope = `${apiUrl}/.default`;
  return {
    ...createEntraClient({ signInUrl, tenant, clientId, scope }, cloud.secret),
    apiUrl,
    permissionAdvice: PERMISSION_ADVICE,
  };
}

/** Graph's properties, by the attribute's name in Active Directory. */
const ATTRIBUTES = {
  department: 'department',
  title: 'jobTitle',
  employeeType: 'employeeType',
  company: 'companyName',
  physicalDeliveryOfficeName: 'officeLocation',
  l: 'city',
  co: 'country',
};
/** For additional attributes, by lower-case name. Any other name is taken to be Graph's. */
const PROPERTIES = new Map([
  ['mobile', 'mobilePhone'],
  ['sn', 'surname'],
]);

const addressFields = {
  id: z.string().min(1),
  mail: optionalString,
  proxyAddresses: z.array(z.string()).nullish(),
};
const userSchema = z.looseObject({
  ...addressFields,
  displayName: optionalString,
  userType: optionalString,
  accountEnabled: z.boolean().nullish(),
  onPremisesExtensionAttributes: z.record(z.string(), z.unknown()).nullish(),
  employeeOrgData: z.object({ division: optionalString, costCenter: optionalString }).nullish(),
});
const groupSchema = z.object({ ...addressFields, displayName: optionalString, visibility: optionalString });
const memberSchema = z.object({ id: z.string().min(1), '@odata.type': z.string(), mail: optionalString });
// Graph's reference shows the purpose both as a string and as an object.
const mailboxSchema = z.object({
  userPurpose: optionalString.or(z.object({ value: optionalString }).transform(({ value }) => value)),
});
/** `SMTP:` marks the primary address. The sign-in name is never used, since it may merely look like an address. */
function collectAddresses({ mail, proxyAddresses }: z.infer<typeof groupSchema>): string[] {
  const withPrefix = (prefix: string): string[] =>
    (proxyAddresses ?? []).flatMap((address) =>
      address.startsWith(prefix) ? [address.slice(prefix.length)] : [],
    );
  return [...new Set([...withPrefix('SMTP:'), ...(mail ? [mail] : []), ...withPrefix('smtp:')])];
}

async function readUsers(api: CloudApi, query: CloudQuery): Promise<CloudUser[]> {
  const { peopleFilter, columns } = query;
  const additional = columns
    .filter(
      (name) => /^[a-z]\w*$/i.test(name) && !/^(?:costCenter|division|extensionAttribute\d+)$/i.test(name),
    )
    .map((name) => [name, PROPERTIES.get(name.toLowerCase()) ?? name] as const);
  const attributes = Object.entries({ ...Object.fromEntries(additional), ...ATTRIBUTES });
  const properties = [...Object.keys(userSchema.shape), ...attributes.map(([, property]) => property)];
  const firstResponse = await api.call(buildListPath('users', properties, peopleFilter));
  const users = await createPager(api, userSchema, query)(firstResponse);
  // With only User.ReadBasic.All, Graph omits the state instead of refusing.
  if (users.length > 0 && users.every(({ accountEnabled }) => typeof accountEnabled !== 'boolean'))
    throw new CloudFailure('permission', `the state of the accounts is not visible: ${PERMISSION_ADVICE}`);
  return users.flatMap((user) => toCloudUser(user, attributes) ?? []);
}

/** Null for an account without an address. `attributes` pairs each attribute's name with Graph's property. */
function toCloudUser(
  user: z.infer<typeof userSchema>,
  attributes: readonly (readonly [string, string])[],
): CloudUser | null {
  const addresses = collectAddresses(user);
  if (addresses.length === 0) return null;
  const accountState = user.accountEnabled === false ? 'disabled' : 'active';
  const state = user.userType === 'Guest' ? 'external' : accountState;
  const byLowerCase = new Map(Object.entries(user).map(([name, value]) => [name.toLowerCase(), value]));
  // A disabled account that sends mail is a shared mailbox or a room, whatever its name says.
  const values = attributes
    .filter(([, property]) => state !== 'disabled' || !/^(?:givenName|surname)$/i.test(property))
    .map(([name, property]) => [name, byLowerCase.get(property.toLowerCase())]);
  const allAttributes = {
    ...user.onPremisesExtensionAttributes,
    ...user.employeeOrgData,
    ...Object.fromEntries(values),
  };
  return { id: user.id, name: user.displayName ?? '', addresses, state, attributes: allAttributes };
}

/** The accounts of these mailboxes are disabled although they are in use. */
const SHARED_MAILBOX_PURPOSES = ['shared', 'room', 'equipment', 'linked'];

/** Only Exchange Online knows what a mailbox is for. It responds with 404 for an account that has none there. */
async function withSharedMailboxes(api: CloudApi, users: readonly CloudUser[]) {
  const disabled = users.filter(({ state }) => state === 'disabled');
  // A few other accounts show whether a refusal concerns one mailbox or all. A tenant without Exchange Online gets 401.
  const queried = [...disabled, ...users.filter(({ state }) => state === 'active').slice(0, PROBE_ACCOUNTS)];
  const paths = queried.map(
    ({ id }) => `/users/${encodeURIComponent(id)}/mailboxSettings?$select=userPurpose`,
  );
  const responses = await getBatched(api, paths, [401, 403, 404, 500, 502, 503, 504], (response) => response);
  const statuses = new Set(responses.map(({ status }) => status));
  if ((statuses.has(401) || statuses.has(403)) && !statuses.has(200))
    throw new CloudFailure(
      'permission',
      'shared mailboxes cannot be recognised: grant the application permission MailboxSettings.Read, or turn their recognition off',
    );
  const sharedMailboxes = new Set<CloudUser>();
  const unknownMailboxes: CloudUser[] = [];
  for (const [index, user] of disabled.entries()) {
    const { status, body } = responses[index]!;
    if (status === 404) continue;
    const purpose = status === 200 ? parseApiResponse(mailboxSchema, body).userPurpose : null;
    if (!purpose) unknownMailboxes.push(user);
    else if (SHARED_MAILBOX_PURPOSES.includes(purpose)) sharedMailboxes.add(user);
  }
  const updatedUsers = users.map(
    (user): CloudUser => (sharedMailboxes.has(user) ? { ...user, state: 'active' } : user),
  );
  return { users: updatedUsers, unknownMailboxes };
}

async function readGroups(api: CloudApi, query: CloudQuery) {
  const { groupsFilter, sampleSize } = query;
  const firstResponse = await api.call(
    buildListPath('groups', Object.keys(groupSchema.shape), groupsFilter, sampleSize),
  );
  const listed = await createPager(api, groupSchema, query)(firstResponse);
  const hidden = new Map(
    listed
      .filter((group) => group.visibility?.toLowerCase() === 'hiddenmembership')
      .map((group) => [group.id, group]),
  );
  const hiddenGroups: string[] = [];
  const readAllMembers = createPager(api, memberSchema, query);
  const readMembers = async (id: string, response: ApiResponse): Promise<Member[]> => {
    if (response.status === 403 && !hidden.has(id))
      throw new CloudFailure('permission', `the members of a group are not visible: ${PERMISSION_ADVICE}`);
    // With 404, the group has been deleted since it was listed.
    const members = response.status === 200 ? await readAllMembers(response) : [];
    if (members.length === 0 && hidden.has(id)) hiddenGroups.push(hidden.get(id)?.displayName ?? id);
    return members.map(({ id, mail, '@odata.type': type }) => ({
      id,
      isGroup: type === '#microsoft.graph.group',
      address: (type === '#microsoft.graph.orgContact' && mail) || undefined,
    }));
  };
  const membersPath = (id: string): string =>
    `/groups/${encodeURIComponent(id)}/members?$select=id,mail&$top=${sampleSize ?? PAGE_SIZE}`;
  const result = await withMembers(
    listed.map((group) => ({
      id: group.id,
      name: group.displayName ?? null,
      addresses: collectAddresses(group),
    })),
    (ids) =>
      getBatched(api, ids.map(membersPath), [403, 404], (response, index) =>
        readMembers(ids[index]!, response),
      ),
  );
  return { ...result, hiddenGroups };
}

export async function readEntra(
  api: CloudApi,
  cloud: EntraDirectory,
  query: CloudQuery,
): Promise<CloudContents> {
  const accounts = (await readUsers(api, query)).slice(0, query.sampleSize);
  const { users, unknownMailboxes } = cloud.readsMailboxes
    ? await withSharedMailboxes(api, accounts)
    : { users: accounts, unknownMailboxes: [] };
  const { groups, externalMembers, hiddenGroups } = await readGroups(api, query);
  return { users: [...externalMembers, ...users], groups, hiddenGroups, unknownMailboxes };
}
