using System.CommandLine;
using System.Reflection;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>The <c>version</c> command, which prints the versions of the instance and of this client.</summary>
internal static class VersionCommand
{
    /// <summary>The hidden option that <c>eos --version</c> passes, so that it works without an instance.</summary>
    public const string InstanceIsOptional = "--optional-instance";

    private static readonly TimeSpan OptionalInstanceTimeout = TimeSpan.FromSeconds(3);

    public static Command Build(Session session)
    {
        var optional = new Option<bool>(InstanceIsOptional) { Hidden = true };
        var features = Symbols.Flag("-f", "--features", "Also list the server's libraries.");
        var command = new Command("version", "Print the versions of the instance and of this client.")
        {
            features,
            optional,
        };
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var (ownVersion, ownRelease) = Split(ClientVersion);
            var ownLine = $"EOS_CLIENT_VERSION={ownVersion} EOS_CLIENT_RELEASE={ownRelease}";
            if (parsed.GetValue(optional) && !await IsReachableAsync(session, cancel))
            {
                var own = new Pairs().Add("eos.client.version", ownVersion).Add("eos.client.release", ownRelease);
                if (!Printing.Rows(session, form, [own]))
                    session.Out.WriteLine(ownLine);
                return 0;
            }

            var server = await session.Client.VersionAsync(cancel);
            var (version, release) = Split(server.ServerVersion);
            var record = new Pairs()
                .Add("eos.instance.name", server.Instance)
                .Add("eos.instance.version", version)
                .Add("eos.instance.release", release)
                .Add("xrootd.version", "none")
                .Add("eos.engine", server.Engine);
            if (Printing.Rows(session, form, [record]))
                return 0;
            session.Out.WriteLine($"EOS_INSTANCE={server.Instance}");
            session.Out.WriteLine($"EOS_SERVER_VERSION={version} EOS_SERVER_RELEASE={release}");
            if (!session.Terminal.IsServerSide)
                session.Out.WriteLine(ownLine);
            if (parsed.GetValue(features))
                session.Out.WriteLine($"xrootd.version=none\neos.engine={server.Engine}");
            return 0;
        });
        return command;
    }

    private static async Task<bool> IsReachableAsync(Session session, CancellationToken cancel)
    {
        try
        {
            await session.Client.VersionAsync(cancel).WaitAsync(OptionalInstanceTimeout, cancel);
            return true;
        }
        catch (Exception e) when (e is EosException or TimeoutException)
        {
            return false;
        }
    }

    private static string ClientVersion =>
        typeof(VersionCommand)
            .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()
            ?.InformationalVersion
        ?? "0";

    /// <summary>Splits <c>0.1.0+abc</c> into version 0.1.0 and release abc. The default release is 1.</summary>
    private static (string Version, string Release) Split(string whole) =>
        whole.IndexOf('+', StringComparison.Ordinal) is var plus and > 0
            ? (whole[..plus], whole[(plus + 1)..])
            : (whole, "1");
}
