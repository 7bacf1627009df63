using Akka.Configuration;
using Eos.Host.Authentication;
using Eos.Host.Http;
using Eos.Kernel;
using Eos.Remoting;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>
/// Provides a node with the instance's certificate authority. The first node of a new instance creates it. The others
/// get it with their join token, or from the keytab if they are given a list of members.
/// </summary>
internal static class NodeAuthority
{
    private const string EnableKey = "eos.http.enable-ssl";

    /// <summary>The settings which show that the user has decided how clients get TLS.</summary>
    private static readonly string[] TlsKeys =
    [
        NodeSetup.TlsKey,
        EnableKey,
        HttpSettings.OwnAuthorityKey,
        RenamedSettings.FormerName(HttpSettings.OwnAuthorityKey)!,
    ];

    /// <summary>Returns the setting that turns TLS on if the data folder has an authority.</summary>
    public static Config DefaultsFor(string data, Config given)
    {
        var isDeclined =
            given.HasPath(NodeSetup.TlsKey)
            || (given.HasPath(EnableKey) && !new Settings(given, "eos.http").Flag("enable-ssl"));
        return !isDeclined && File.Exists(Path.Combine(data, InstanceAuthority.FileName))
            ? ConfigurationFactory.ParseString($"{HttpSettings.OwnAuthorityKey} = on")
            : Config.Empty;
    }

    /// <summary>Checks whether the next start creates an instance that is its own authority.</summary>
    public static bool IsFounder(HostOptions options)
    {
        var config = NodeConfig.GivenOrSaved(options);
        var hasKey = File.Exists(Path.Combine(options.Data, "keytab")) || config.HasPath(KeyFile.ClientKey);
        return options is { CreatesAuthority: true, Token: null }
            && !NodeSetup.HasRun(options.Data)
            && !NodeRecord.Read(options.Data).HasJoined
            && !(hasKey && MembersOf(options, config).Count > 0)
            && !TlsKeys.Any(config.HasPath);
    }

    /// <summary>Stores the key of an authority in a folder that has none: that of the keytab, or a new one.</summary>
    public static void CreateKey(string data) =>
        InstanceAuthority.CreateKey(Path.Combine(data, InstanceAuthority.FileName), NodeKeytab.AuthorityKeyIn(data));

    /// <summary>Creates the authority if it is due, and adds the permitted names from the node's settings.</summary>
    public static void Prepare(HostOptions options, DataFolder folder, NodeRecord record)
    {
        var isNewMember = !NodeSetup.HasRun(folder.Path) && !record.HasJoined;
        if (IsFounder(options) || (isNewMember && NodeKeytab.AuthorityKeyIn(folder.Path) is not null))
            CreateKey(folder.Path);

        var config = NodeConfig.GivenOrSaved(options);
        var http = HttpSettings.From(new Settings(config, "eos.http"));
        if (http is not { HasOwnAuthority: true, Tls: { CertificatePath: "" } tls })
            return;

        var members = MembersOf(options, config);
        var names = CertificateNames.ForNewAuthority(http, config, members).ToList();
        if (!record.HasJoined)
            InstanceAuthority.Create(folder.Authority, new Settings(config, "eos").Text("instance"), names);

        // A restore can give the first node a host name that its authority does not cover yet.
        var authority = InstanceAuthority.Read(folder.Authority);
        var host = new Settings(config, "eos.node").Text("host");
        var isRenamed = !record.HasJoined && members.Count == 0 && !authority.Permits(host);
        authority.Permit(folder.Authority, isRenamed ? [.. names, .. tls.PermittedNames] : tls.PermittedNames);
    }

    private static List<string> MembersOf(HostOptions options, Config config) =>
        [.. options.Members.Union(new Settings(config, "eos.qdb").Texts("members"))];
}
