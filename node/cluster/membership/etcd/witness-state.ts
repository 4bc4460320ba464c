/** Checks whether a witness votes. It has no etcd user, so it asks its own etcd's health endpoint. */
import { get } from 'node:https';
import { loadEtcdTls } from '#node/cluster/membership/authorities/node-certificates.ts';
import type { ClusterFile } from '#node/cluster/membership/cluster-file.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { findEtcdPid } from './etcd-process.ts';
import { etcdFolder } from './local-etcd.ts';

const TIMEOUT_MS = 3000;

export type WitnessState = 'votes' | 'no-majority' | 'stopped';

export async function getWitnessState(layout: Layout, file: ClusterFile): Promise<WitnessState> {
  if (findEtcdPid(etcdFolder(layout, file.generation)) === null) return 'stopped';
  const url = `${file.members.find(({ node }) => node === file.node)?.etcdClient}/health`;
  const options = {
    ...loadEtcdTls(layout, 'etcd-server'),
    agent: false,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  };
  return new Promise((resolve) => {
    get(url, options, (response) =>
      resolve(response.resume().statusCode === 200 ? 'votes' : 'no-majority'),
    ).on('error', () => resolve('no-majority'));
  });
}
