/** Types for the part of mx-connect 2 that dial.ts uses. The package has none. */
declare module 'mx-connect' {
  import type { Socket } from 'node:net';

  export default function mxConnect(options: {
    target: string;
    port: number;
    maxConnectTime: number;
    ignoreMXHosts: string[];
    localAddressIPv4?: string | undefined;
    localAddressIPv6?: string | undefined;
    dnsOptions: {
      blockLocalAddresses?: boolean;
      resolveRecords?: (domain: string, type: string) => Promise<unknown[]>;
    };
  }): Promise<{ socket: Socket; hostname: string; host: string; port: number }>;
}
