/** The service address in the admin API. */
import type { HealthLevel, HelperState } from '#node/host/address/address-port.ts';
import type { ServiceListener } from '#node/platform/service-address/service-listeners.ts';

/** `helper-down`: the service that runs keepalived does not respond. */
export type AddressProblem =
  NonNullable<HelperState['problem']> | { readonly code: 'helper-down'; readonly detail: string };

export interface GatewayAddressState {
  /** The virtual IP addresses in this gateway's settings. */
  readonly addresses: readonly string[];
  /** Those that are on its interfaces now. */
  readonly held: readonly string[];
  /** The interface on which VRRP runs. Null if none matches. */
  readonly interface: string | null;
  /** `service.interface`, if it is set. */
  readonly namedInterface: string | null;
  readonly priority: number;
  /** Whether Sealgate runs keepalived there. */
  readonly isManaged: boolean;
  /** Its health level in the VRRP election. Null unless its keepalived takes part. */
  readonly standing: HealthLevel | null;
  /** Why it cannot hold the addresses. */
  readonly problem: AddressProblem | null;
  /** Its listeners that answer on none of the virtual addresses. */
  readonly unreachable: readonly ServiceListener[];
  /** Virtual addresses on which none of its SMTP listeners answers. */
  readonly withoutSmtp: readonly string[];
}

export interface GatewayAddressRow {
  readonly name: string;
  /** Whether this is the gateway that serves the request. */
  readonly isThis: boolean;
  /** Null if it does not respond, or runs an older version. */
  readonly state: GatewayAddressState | null;
}

export interface ServiceAddressStatus {
  /** The settings of the responding gateway. */
  readonly name: string | null;
  readonly addresses: readonly string[];
  readonly routerId: number | null;
  /** This one first. */
  readonly gateways: readonly GatewayAddressRow[];
}

/** A problem that a proposed service address would cause. */
export interface AddressWarning {
  /**
   * `no-interface`, `no-smtp`: for the address in `detail`. `unreachable`: the listener in `detail` would not answer on
   * it. `unmanaged`: Sealgate does not run keepalived there. `silent`: the gateway could not be checked. `passkeys`,
   * `sign-on`: they are set up for other names of the admin UI. `crl`: the built-in CA's certificates name one gateway.
   */
  readonly code:
    | 'no-interface'
    | 'no-smtp'
    | 'unreachable'
    | 'unmanaged'
    | 'keepalived-missing'
    | 'silent'
    | 'passkeys'
    | 'sign-on'
    | 'crl';
  /** Empty if it concerns the cluster. */
  readonly gateway: string;
  readonly detail: string;
}
