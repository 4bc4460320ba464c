/** The subset of etcd's cluster and maintenance messages (etcdserverpb.Cluster, .Maintenance) that we use. */
import { type Method, type ResponseHeader, readHeaderOnly } from './method.ts';
import { encode, FieldReader, flag, integer, text } from './protobuf.ts';

export interface Member {
  readonly id: bigint;
  /** Empty until the member has started for the first time. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly learner: boolean;
}

export interface MembersResponse {
  /** The added member; null for other methods. */
  readonly added: Member | null;
  readonly members: readonly Member[];
}

type ById = { readonly id: bigint };

/** `linearizable` was added in 3.5. Version 3.4 responds with the queried member's local view. */
export const MEMBER_LIST: Method<null, MembersResponse> = {
  path: '/etcdserverpb.Cluster/MemberList',
  encode: () => encode([flag(1, true)]),
  decode: (bytes) => ({ added: null, members: readMembers(bytes, 2) }),
};

/** The queried member's local view, which may be stale. Works without a leader. */
export const KNOWN_MEMBERS: Method<null, MembersResponse> = { ...MEMBER_LIST, encode: () => encode([]) };

export const MEMBER_ADD_LEARNER: Method<{ readonly peerUrls: readonly string[] }, MembersResponse> = {
  path: '/etcdserverpb.Cluster/MemberAdd',
  encode: ({ peerUrls }) => encode([...peerUrls.map((url) => text(1, url)), flag(2, true)]),
  decode: (bytes) => ({ added: readMembers(bytes, 2)[0] ?? null, members: readMembers(bytes, 3) }),
};

export const MEMBER_PROMOTE: Method<ById, MembersResponse> = {
  path: '/etcdserverpb.Cluster/MemberPromote',
  encode: ({ id }) => encode([integer(1, id)]),
  decode: (bytes) => ({ added: null, members: readMembers(bytes, 2) }),
};

export const MEMBER_REMOVE: Method<ById, MembersResponse> = {
  path: '/etcdserverpb.Cluster/MemberRemove',
  encode: ({ id }) => encode([integer(1, id)]),
  decode: (bytes) => ({ added: null, members: readMembers(bytes, 2) }),
};

function readMembers(bytes: Uint8Array, field: number): Member[] {
  const reader = new FieldReader(bytes);
  const members: Member[] = [];
  while (reader.next()) if (reader.number === field) members.push(readMember(reader.message()));
  return members;
}

function readMember(reader: FieldReader): Member {
  let id = 0n;
  let name = '';
  const peerUrls: string[] = [];
  const clientUrls: string[] = [];
  let learner = false;
  while (reader.next()) {
    if (reader.number === 1) id = reader.unsigned();
    else if (reader.number === 2) name = reader.text();
    else if (reader.number === 3) peerUrls.push(reader.text());
    else if (reader.number === 4) clientUrls.push(reader.text());
    else if (reader.number === 5) learner = reader.flag();
  }
  return { id, name, peerUrls, clientUrls, learner };
}

export interface MemberStatus {
  readonly memberId: bigint;
  /** Revision of the key-value store. */
  readonly revision: bigint;
  readonly version: string;
  readonly dbBytes: number;
  readonly dbInUseBytes: number;
  /** 0n if the member knows no leader. */
  readonly leader: bigint;
  readonly raftTerm: bigint;
  readonly raftIndex: bigint;
  readonly raftAppliedIndex: bigint;
  readonly learner: boolean;
  readonly errors: readonly string[];
}

export const STATUS: Method<null, MemberStatus> = {
  path: '/etcdserverpb.Maintenance/Status',
  encode: () => encode([]),
  decode: readStatus,
};

/** The numbers of the varint fields of StatusResponse. */
const STATUS_VARINTS = {
  dbSize: 3,
  leader: 4,
  raftIndex: 5,
  raftTerm: 6,
  raftAppliedIndex: 7,
  dbSizeInUse: 9,
  isLearner: 10,
};

function readStatus(bytes: Uint8Array): MemberStatus {
  const reader = new FieldReader(bytes);
  const varintFields = Object.values(STATUS_VARINTS);
  const varints = new Map<number, bigint>();
  const errors: string[] = [];
  let version = '';
  while (reader.next()) {
    if (reader.number === 2) version = reader.text();
    else if (reader.number === 8) errors.push(reader.text());
    else if (varintFields.includes(reader.number)) varints.set(reader.number, reader.unsigned());
  }
  const getVarint = (name: keyof typeof STATUS_VARINTS): bigint => varints.get(STATUS_VARINTS[name]) ?? 0n;
  const { memberId, revision } = readHeaderOnly(bytes);
  return {
    memberId,
    revision,
    version,
    dbBytes: Number(getVarint('dbSize')),
    leader: getVarint('leader'),
    raftIndex: getVarint('raftIndex'),
    raftTerm: getVarint('raftTerm'),
    raftAppliedIndex: getVarint('raftAppliedIndex'),
    dbInUseBytes: Number(getVarint('dbSizeInUse')),
    learner: getVarint('isLearner') === 1n,
    errors,
  };
}

/** AlarmType. An unknown type is reported by its number. */
const ALARM_TYPE = { 'no-space': 1, corrupt: 2 } as const;
const ALARM_DEACTIVATE = 2; // AlarmRequest.AlarmAction; GET is 0.

export type AlarmKind = keyof typeof ALARM_TYPE | `unknown-${string}`;

export interface Alarm {
  readonly memberId: bigint;
  readonly kind: AlarmKind;
}

/** Lists all active alarms: action GET, type NONE, all members. */
export const ALARM_LIST: Method<null, readonly Alarm[]> = {
  path: '/etcdserverpb.Maintenance/Alarm',
  encode: () => encode([]),
  decode: readAlarms,
};

/** Takes a member id, because id 0 leaves some alarms active if there are several (seen on 3.4.23). */
export const ALARM_DISARM: Method<
  { readonly memberId: bigint; readonly kind: keyof typeof ALARM_TYPE },
  readonly Alarm[]
> = {
  path: '/etcdserverpb.Maintenance/Alarm',
  encode: ({ memberId, kind }) =>
    encode([integer(1, ALARM_DEACTIVATE), integer(2, memberId), integer(3, ALARM_TYPE[kind])]),
  decode: readAlarms,
};

function readAlarms(bytes: Uint8Array): readonly Alarm[] {
  const reader = new FieldReader(bytes);
  const alarms: Alarm[] = [];
  while (reader.next()) if (reader.number === 2) alarms.push(readAlarm(reader.message()));
  return alarms;
}

function readAlarm(reader: FieldReader): Alarm {
  let memberId = 0n;
  let type = 0n;
  while (reader.next()) {
    if (reader.number === 1) memberId = reader.unsigned();
    else if (reader.number === 2) type = reader.unsigned();
  }
  if (type === BigInt(ALARM_TYPE['no-space'])) return { memberId, kind: 'no-space' };
  if (type === BigInt(ALARM_TYPE.corrupt)) return { memberId, kind: 'corrupt' };
  return { memberId, kind: `unknown-${type}` };
}

export const DEFRAGMENT: Method<null, ResponseHeader> = {
  path: '/etcdserverpb.Maintenance/Defragment',
  encode: () => encode([]),
  decode: readHeaderOnly,
};

export const MOVE_LEADER: Method<ById, ResponseHeader> = {
  path: '/etcdserverpb.Maintenance/MoveLeader',
  encode: ({ id }) => encode([integer(1, id)]),
  decode: readHeaderOnly,
};
