using Eos.Cli;
using Eos.Cli.Commands;
using Eos.Client;
using Eos.Gateway;
using Eos.Host;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Program;

/// <summary>Opens a local instance to clients without credentials, and keeps an open one on loopback.</summary>
internal sealed class AnonymousTrial(LocalInstance instance, Home home)
{
    private static readonly uint OpenMode = Modes.Parse("2777");

    /// <summary>The marker file that exists until a new instance has been opened.</summary>
    private string PendingMarker => Path.Combine(instance.Data, "anonymous.later");

    /// <summary>Checks whether <c>EOS_ANONYMOUS</c> asks for an open instance.</summary>
    public static bool IsRequestedByVariable(LocalCommandOptions options) =>
        Home.Variable("EOS_ANONYMOUS") switch
        {
            null or "off" => false,
            "on" => true,
            var other => throw options.Invalid($"EOS_ANONYMOUS must be on or off, but is '{other}'"),
        };

    /// <summary>Prepares a new instance, whose Redis port then needs no password on loopback.</summary>
    public void Prepare()
    {
        File.WriteAllText(PendingMarker, "");
        Directory.CreateDirectory(instance.Node(1).Folder);
        NodeKeytab.Create(instance.Node(1).PathOf("keytab"), hasRedisPassword: false);
    }

    /// <summary>Opens a running instance. Only a new one gets a top directory that everybody can write.</summary>
    /// <param name="isRequested">Whether to serve anonymous clients even if the instance is not new.</param>
    public async Task FinishAsync(bool isRequested)
    {
        var isPending = File.Exists(PendingMarker);
        if (!isPending && !isRequested)
            return;

        await using var client = Connection.Open(instance.AsRoot, _ => { });
        if (isPending)
            await OpenTopAsync(client);
        await client.AdministerAsync("vid", "anonymous", ["on"]);
        File.Delete(PendingMarker);
    }

    /// <summary>
    /// Checks a stopped instance before it listens. Its nodes start on loopback for this, and are stopped again.
    /// </summary>
    /// <exception cref="EosException">Anonymous clients can write the top directory (EPERM).</exception>
    public async Task CheckBeforeListeningAsync()
    {
        try
        {
            await instance.UpAsync(instance.Nodes.Count, filesystems: null);
            await FinishAsync(isRequested: false);
            await using var client = Connection.Open(instance.AsRoot, _ => { });
            var top = await TopOfAsync(client);
            var holders = await client.AdministerAsync("permissions", "who", [top]);
            if (holders.Records.Any(IsAnonymousWriter))
                throw new EosException(
                    Errno.NotPermitted,
                    $"up: with --listen, anybody could change {top} without credentials: start the instance without --listen, and run '{home.Command} vid anonymous off' or '{home.Command} chmod 755 {top}'"
                );
        }
        finally
        {
            await instance.DownAsync();
        }
    }

    /// <summary>Makes files follow their directory, so that anonymous clients can also replace those of root.</summary>
    private static async Task OpenTopAsync(EosClient client)
    {
        var top = await TopOfAsync(client);
        await client.ChangeModeAsync(top, OpenMode);
        try
        {
            await client.RemoveAttributeAsync(top, PosixRules.Key);
        }
        catch (EosException e) when (e.Why == Errno.NoData)
        {
            // An interrupted start has already removed it.
        }
    }

    private static bool IsAnonymousWriter(GatewayProtocol.AdminRecord holder) =>
        holder.ValueOf("kind") == "anonymous" && holder.ValueOf("access") is not ("read" or "none");

    private static async Task<string> TopOfAsync(EosClient client) =>
        $"/eos/{(await client.VersionAsync()).Instance["eos".Length..]}";
}
