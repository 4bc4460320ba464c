/** The subset of etcd's user, role and permission messages (etcdserverpb.Auth, authpb) that we use. */
import { type Method, type ResponseHeader, readHeaderOnly } from './method.ts';
import { encode, flag, integer, type MessageFields, message, text } from './protobuf.ts';

const PERMISSION_TYPE = { read: 0, write: 1, 'read-write': 2 } as const; // authpb.Permission.Type

export interface Permission {
  readonly access: keyof typeof PERMISSION_TYPE;
  readonly key: string;
  /** If omitted, the permission covers only `key`. */
  readonly end?: string;
}

type Named = { readonly name: string };

const authMethod = <Request>(
  name: string,
  toFields: (request: Request) => MessageFields,
): Method<Request, ResponseHeader> => ({
  path: `/etcdserverpb.Auth/${name}`,
  encode: (request) => encode(toFields(request)),
  decode: readHeaderOnly,
});

/** Adds a user without a password, identified only by the common name of its client certificate. */
export const USER_ADD = authMethod<Named>('UserAdd', ({ name }) => [
  text(1, name),
  message(3, [flag(1, true)]),
]);

export const USER_DELETE = authMethod<Named>('UserDelete', ({ name }) => [text(1, name)]);

export const USER_GRANT_ROLE = authMethod<{ readonly user: string; readonly role: string }>(
  'UserGrantRole',
  ({ user, role }) => [text(1, user), text(2, role)],
);

export const ROLE_ADD = authMethod<Named>('RoleAdd', ({ name }) => [text(1, name)]);

export const ROLE_DELETE = authMethod<Named>('RoleDelete', ({ name }) => [text(1, name)]);

export const ROLE_GRANT = authMethod<{ readonly role: string; readonly permission: Permission }>(
  'RoleGrantPermission',
  ({ role, permission: { access, key, end } }) => [
    text(1, role),
    message(2, [integer(1, PERMISSION_TYPE[access]), text(2, key), text(3, end ?? '')]),
  ],
);

export const AUTH_ENABLE = authMethod<null>('AuthEnable', () => []);
