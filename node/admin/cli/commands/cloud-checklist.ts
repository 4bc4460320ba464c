/** The setup checklist that `sealgate cloud steps` prints. */

import type { Output } from '#node/admin/client/api.ts';

type Server = Output<'cloud.list'>[number];
type Guide = Output<'cloudGuide.get'>;

interface Step {
  readonly text: string;
  /** Absent if the gateway cannot tell. */
  readonly isDone?: boolean;
}

export function formatChecklist(server: Server, guide: Guide): string[] {
  const steps = [
    ...serverCertificateSteps(guide),
    ...(guide.kind === 'exchange-online' ? exchangeSteps(server, guide) : GOOGLE_STEPS),
    ...testSteps(server, guide),
    ...goLiveSteps(server, guide),
  ];
  return steps.map(({ text, isDone }, i) => `${isDone ? 'x' : ' '} ${i + 1}. ${text}`);
}

function serverCertificateSteps({ gatewayHosts, sharedTlsName }: Guide): Step[] {
  if (sharedTlsName === null) return [];
  const text = `Give ${gatewayHosts.join(', ')} server certificates from a public CA for their own host names, each with a name that matches ${sharedTlsName}`;
  return [{ text }];
}

const GOOGLE_STEPS: readonly Step[] = [{ text: 'Enter the settings below at admin.google.com' }];

const exchangeSteps = ({ name, settings, certificate, passed }: Server, guide: Guide): Step[] => [
  {
    text: `Check that ${settings.host} is the MX value at admin.microsoft.com, Settings, Domains; if not: sealgate cloud update ${name} --host HOST --reason TEXT`,
    isDone: passed['bounce-in'] !== undefined,
  },
  {
    text: `sealgate cloud set-certificate ${name} FILE, or: sealgate cloud acme ${name} --directory URL --names HOST --agree-to-terms`,
    isDone: certificate !== null,
  },
  {
    text: `Add ${guide.certificateName ?? "the certificate's name"} to your tenant: admin.microsoft.com, Settings, Domains`,
  },
  { text: `sealgate cloud script ${name} connect --out FILE, and run it in PowerShell` },
];

function testSteps({ name, settings, passed, returns: hasReturnRoute }: Server, guide: Guide): Step[] {
  const directions = settings.wayOut === 'tenant' ? (['in', 'out'] as const) : (['in'] as const);
  return [
    {
      text: `Send a message from a cloud mailbox to an external address, with ${guide.testWord} in the subject; then: sealgate cloud test ${name} out ADDRESS`,
      isDone: passed.arrival !== undefined,
    },
    ...directions.map((direction) => ({
      text: `sealgate cloud test-bounce ${name} ${direction} ADDRESS`,
      isDone: passed[`bounce-${direction}`] !== undefined,
    })),
    { text: `sealgate cloud return-route ${name} on --reason TEXT`, isDone: hasReturnRoute },
    {
      text: `Send a message from an external address to a cloud mailbox; then: sealgate cloud test ${name} in ADDRESS`,
    },
  ];
}

function goLiveSteps({ settings }: Server, guide: Guide): Step[] {
  const switchOn = {
    text:
      guide.kind === 'exchange-online'
        ? 'Run the script again with -SwitchOn'
        : `Remove the expression with ${guide.testWord} from the rules at Google`,
  };
  if (settings.setup.mx !== 'gateway') return [switchOn];
  return [switchOn, { text: `Point the MX records of your domains to ${guide.gatewayHosts.join(', ')}` }];
}
