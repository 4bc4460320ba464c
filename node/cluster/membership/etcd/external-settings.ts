/** Settings of an external etcd. */
import type { Settings } from '#node/platform/config/settings.ts';

export type ExternalSettings = NonNullable<Settings['cluster']['external']>;

/** Describes the external etcd for messages. */
export const describeExternalEtcd = ({ endpoints, prefix }: ExternalSettings): string =>
  `external etcd ${endpoints.join(', ')}, prefix ${prefix}`;
