using System.ComponentModel;
using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Configuration;
using Eos.Api;
using Eos.Remoting;
using Settings = Eos.Kernel.Settings;

namespace Eos.Client;

/// <summary>
/// Connects to an instance through a cluster client, which finds a responsive node and fails over to another. The
/// caller's actor system does not join the cluster and needs no listening port.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ClusterLink
{
    /// <summary>
    /// Creates a link in an existing actor system, whose settings must include <see cref="Configuration"/>.
    /// </summary>
    /// <param name="endpoints">The remoting <c>host:port</c> of some nodes. The others are discovered.</param>
    public static GatewayLink To(ActorSystem system, IEnumerable<string> endpoints)
    {
        var settings = new Settings(system.Settings.Config, "eos.client");
        return new GatewayLink(
            TransportOf(system, settings, endpoints, () => ValueTask.CompletedTask),
            ClientSettings.From(settings)
        );
    }

    /// <summary>
    /// Creates a link that owns its own actor system. The link connects on first use and keeps retrying.
    /// </summary>
    /// <param name="keytab">The path of the file with the client key, or null for no key.</param>
    /// <param name="notices">See <see cref="GatewayLink.Notices"/>.</param>
    public static GatewayLink To(IEnumerable<string> endpoints, string? keytab, Action<string>? notices = null) =>
        new(Connect(endpoints, keytab), ClientSettings.From(new Settings(Settings.Reference, "eos.client")))
        {
            Notices = notices,
        };

    /// <summary>Returns a client's configuration: client.conf, the message serializers and the client key.</summary>
    public static Config Configuration(string? keytab) =>
        (keytab is null ? Config.Empty : Keytab.ReadForClient(keytab))
            .WithFallback(Settings.Embedded("client.conf"))
            .WithFallback(MessageSerializer.Bind(ClientMessages.All))
            .WithFallback(EngineReference);

    /// <summary>
    /// The default Akka settings for a client. The cluster client uses DistributedPubSub messages, but a client does
    /// not start that extension, which would register their serializers.
    /// </summary>
    internal static Config EngineReference { get; } =
        ClusterClientReceptionist.DefaultConfig().WithFallback(DistributedPubSub.DefaultConfig());

    /// <summary>Creates a transport with its own actor system, which is terminated with the transport.</summary>
    internal static IGatewayTransport Connect(IEnumerable<string> endpoints, string? keytab)
    {
        var system = ActorSystem.Create("eos-client", Configuration(keytab));
        return TransportOf(system, new Settings(system.Settings.Config, "eos.client"), endpoints, async () =>
            await system.Terminate()
        );
    }

    private static ActorTransport TransportOf(
        ActorSystem system,
        Settings settings,
        IEnumerable<string> endpoints,
        Func<ValueTask> atEnd
    )
    {
        var name = settings.Text("system");
        var places = endpoints.ToList();
        return new ActorTransport(
            system,
            context =>
            {
                var seeker = context.ActorOf(Props.Create(() => new GatewayLocator(places, name)), "seeker");
                return seeker.Tell;
            },
            atEnd,
            cancel => DiagnoseAsync(places, system.Settings.Config, cancel)
        );
    }

    private static async ValueTask<LinkProblem?> DiagnoseAsync(
        IReadOnlyCollection<string> places,
        Config config,
        CancellationToken cancel
    )
    {
        var probe = new NodeProbe(config);
        var findings = await Task.WhenAll(places.Select(AskAsync)).ConfigureAwait(false);
        var isFinal = findings.All(finding => finding.IsRefused);
        var reasons = string.Join("; ", findings.Select(finding => finding.Problem));
        return new LinkProblem(isFinal ? reasons : $"no gateway has responded yet: {reasons}", isFinal);

        async Task<NodeProbeResult> AskAsync(string place)
        {
            var finding = await probe.ProbeAsync(place, cancel).ConfigureAwait(false);
            return
                finding is { Name: null, IsRefused: false }
                && Uri.TryCreate($"root://{place}", UriKind.Absolute, out var endpoint)
                && await ProtocolProbe.IsXRootDAsync(endpoint, cancel).ConfigureAwait(false)
                ? new(place, null, $"{place} is a root:// port, not a cluster port such as 2552", IsRefused: true)
                : finding;
        }
    }
}
