<?xml version="1.0" encoding="UTF-8"?>
<OfficeApp
  xmlns="http://schemas.microsoft.com/office/appforoffice/1.1"
  xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
  xmlns:bt="http://schemas.microsoft.com/office/officeappbasictypes/1.0"
  xsi:type="MailApp">
  <Id>{{id}}</Id>
  <Version>{{version}}</Version>
  <ProviderName>Sealgate</ProviderName>
  <DefaultLocale>en-US</DefaultLocale>
  <DisplayName DefaultValue="Sealgate"/>
  <Description DefaultValue="Encrypt a message, and see how each recipient will receive it.">
    <Override Locale="de-DE" Value="Verschlüsseln Sie eine Nachricht und sehen Sie, wie jeder Empfänger sie erhält."/>
    <Override Locale="nl-NL" Value="Versleutel een bericht en zie hoe elke ontvanger het ontvangt."/>
    <Override Locale="fr-FR" Value="Chiffrez un message et voyez comment chaque destinataire le recevra."/>
  </Description>
  <IconUrl DefaultValue="{{base}}outlook/logo-64.png"/>
  <HighResolutionIconUrl DefaultValue="{{base}}outlook/logo-128.png"/>
  <SupportUrl DefaultValue="{{base}}"/>
  <Hosts>
    <Host Name="Mailbox"/>
  </Hosts>
  <!-- Exchange Server installs nothing that requires more than 1.5. The scripts check that Outlook can set headers (1.8). -->
  <Requirements>
    <Sets>
      <Set Name="Mailbox" MinVersion="1.5"/>
    </Sets>
  </Requirements>
  <FormSettings>
    <Form xsi:type="ItemEdit">
      <DesktopSettings>
        <SourceLocation DefaultValue="{{base}}outlook/pane.html"/>
      </DesktopSettings>
    </Form>
  </FormSettings>
  <!-- The lowest level that can set a header. -->
  <Permissions>ReadWriteItem</Permissions>
  <Rule xsi:type="ItemIs" ItemType="Message" FormType="Edit"/>
  <!-- Version 1.0 is only the required wrapper: every Outlook that can set headers reads version 1.1. -->
  <VersionOverrides xmlns="http://schemas.microsoft.com/office/mailappversionoverrides" xsi:type="VersionOverridesV1_0">
    <VersionOverrides xmlns="http://schemas.microsoft.com/office/mailappversionoverrides/1.1" xsi:type="VersionOverridesV1_1">
      <Requirements>
        <bt:Sets DefaultMinVersion="1.5">
          <bt:Set Name="Mailbox"/>
        </bt:Sets>
      </Requirements>
      <Hosts>
        <Host xsi:type="MailHost">
          <Runtimes>
            <Runtime resid="Events.Page">
              <Override type="javascript" resid="Events.Script"/>
            </Runtime>
          </Runtimes>
          <DesktopFormFactor>
            <SupportsSharedFolders>true</SupportsSharedFolders>
            <FunctionFile resid="Events.Page"/>
            <ExtensionPoint xsi:type="MessageComposeCommandSurface">
              <OfficeTab id="TabDefault">
                <Group id="Sealgate.Group">
                  <Label resid="Group.Label"/>
                  <Control xsi:type="Button" id="Sealgate.Encrypt">
                    <Label resid="Encrypt.Label"/>
                    <Supertip>
                      <Title resid="Encrypt.Label"/>
                      <Description resid="Encrypt.Tip"/>
                    </Supertip>
                    <Icon>
                      <bt:Image size="16" resid="Lock.16"/>
                      <bt:Image size="32" resid="Lock.32"/>
                      <bt:Image size="80" resid="Lock.80"/>
                    </Icon>
                    <Action xsi:type="ExecuteFunction">
                      <FunctionName>toggleEncryption</FunctionName>
                    </Action>
                  </Control>
                  <Control xsi:type="Button" id="Sealgate.Preview">
                    <Label resid="Preview.Label"/>
                    <Supertip>
                      <Title resid="Preview.Label"/>
                      <Description resid="Preview.Tip"/>
                    </Supertip>
                    <Icon>
                      <bt:Image size="16" resid="Logo.16"/>
                      <bt:Image size="32" resid="Logo.32"/>
                      <bt:Image size="80" resid="Logo.80"/>
                    </Icon>
                    <Action xsi:type="ShowTaskpane">
                      <SourceLocation resid="Pane.Page"/>
                      <SupportsPinning>true</SupportsPinning>
                    </Action>
                  </Control>
                </Group>
              </OfficeTab>
            </ExtensionPoint>
            <ExtensionPoint xsi:type="LaunchEvent">
              <LaunchEvents>
                <LaunchEvent Type="OnMessageCompose" FunctionName="onAddressesChanged"/>
                <LaunchEvent Type="OnMessageRecipientsChanged" FunctionName="onAddressesChanged"/>
                <LaunchEvent Type="OnMessageFromChanged" FunctionName="onAddressesChanged"/>
                <LaunchEvent Type="OnMessageSend" FunctionName="onSend" SendMode="PromptUser"/>
              </LaunchEvents>
              <SourceLocation resid="Events.Page"/>
            </ExtensionPoint>
          </DesktopFormFactor>
          <!-- Phones offer add-ins neither a button while composing nor a send event. -->
          <MobileFormFactor>
            <ExtensionPoint xsi:type="LaunchEvent">
              <LaunchEvents>
                <LaunchEvent Type="OnMessageRecipientsChanged" FunctionName="onAddressesChanged"/>
                <LaunchEvent Type="OnMessageFromChanged" FunctionName="onAddressesChanged"/>
              </LaunchEvents>
              <SourceLocation resid="Events.Page"/>
            </ExtensionPoint>
          </MobileFormFactor>
        </Host>
      </Hosts>
      <Resources>
        <bt:Images>
          <bt:Image id="Lock.16" DefaultValue="{{base}}outlook/lock-16.png"/>
          <bt:Image id="Lock.32" DefaultValue="{{base}}outlook/lock-32.png"/>
          <bt:Image id="Lock.80" DefaultValue="{{base}}outlook/lock-80.png"/>
          <bt:Image id="Logo.16" DefaultValue="{{base}}outlook/logo-16.png"/>
          <bt:Image id="Logo.32" DefaultValue="{{base}}outlook/logo-32.png"/>
          <bt:Image id="Logo.80" DefaultValue="{{base}}outlook/logo-80.png"/>
        </bt:Images>
        <bt:Urls>
          <bt:Url id="Pane.Page" DefaultValue="{{base}}outlook/pane.html"/>
          <bt:Url id="Events.Page" DefaultValue="{{base}}outlook/events.html"/>
          <bt:Url id="Events.Script" DefaultValue="{{base}}outlook/events.js"/>
        </bt:Urls>
        <bt:ShortStrings>
          <bt:String id="Group.Label" DefaultValue="Sealgate"/>
          <bt:String id="Encrypt.Label" DefaultValue="Encrypt">
            <bt:Override Locale="de-DE" Value="Verschlüsseln"/>
            <bt:Override Locale="nl-NL" Value="Versleutelen"/>
            <bt:Override Locale="fr-FR" Value="Chiffrer"/>
          </bt:String>
          <bt:String id="Preview.Label" DefaultValue="Preview">
            <bt:Override Locale="de-DE" Value="Vorschau"/>
            <bt:Override Locale="nl-NL" Value="Voorbeeld"/>
            <bt:Override Locale="fr-FR" Value="Aperçu"/>
          </bt:String>
        </bt:ShortStrings>
        <bt:LongStrings>
          <bt:String id="Encrypt.Tip" DefaultValue="Encrypt this message for all external recipients. Click again to undo.">
            <bt:Override Locale="de-DE" Value="Verschlüsselt diese Nachricht für alle externen Empfänger. Ein weiterer Klick macht das rückgängig."/>
            <bt:Override Locale="nl-NL" Value="Versleutel dit bericht voor alle externe ontvangers. Klik nogmaals om dit ongedaan te maken."/>
            <bt:Override Locale="fr-FR" Value="Chiffrer ce message pour tous les destinataires externes. Cliquez à nouveau pour annuler."/>
          </bt:String>
          <bt:String id="Preview.Tip" DefaultValue="See how each recipient will receive this message.">
            <bt:Override Locale="de-DE" Value="Zeigt, wie jeder Empfänger diese Nachricht erhält."/>
            <bt:Override Locale="nl-NL" Value="Bekijk hoe elke ontvanger dit bericht ontvangt."/>
            <bt:Override Locale="fr-FR" Value="Voir comment chaque destinataire recevra ce message."/>
          </bt:String>
        </bt:LongStrings>
      </Resources>
    </VersionOverrides>
  </VersionOverrides>
</OfficeApp>
