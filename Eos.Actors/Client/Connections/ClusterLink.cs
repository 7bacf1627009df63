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
/// The way to an instance from outside: the cluster client finds a node that answers, and another when that one falls
/// silent. The caller's system is no member of the cluster and needs no listening port.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ClusterLink
{
    /// <summary>
    /// A link from an actor system that is there already; its configuration must contain <see cref="Configuration"/>.
    /// </summary>
    /// <param name="endpoints">`host:port` of the remoting of some nodes; the others are learnt from them.</param>
    public static GatewayLink To(ActorSystem system, IEnumerable<string> endpoints)
    {
        var settings = new Settings(system.Settings.Config, "eos.client");
        return new GatewayLink(
            TransportOf(system, settings, endpoints, () => ValueTask.CompletedTask),
            ClientSettings.From(settings)
        );
    }

    /// <summary>
    /// A link with an actor system of its own, which ends with the link. It connects when first asked, and goes on
    /// trying.
    /// </summary>
    /// <param name="keytab">File with the client key; null: no key.</param>
    /// <param name="notices">See <see cref="GatewayLink.Notices"/>.</param>
    public static GatewayLink To(IEnumerable<string> endpoints, string? keytab, Action<string>? notices = null) =>
        new(Connect(endpoints, keytab), ClientSettings.From(new Settings(Settings.Reference, "eos.client")))
        {
            Notices = notices,
        };

    /// <summary>What a client's system needs: client.conf, the messages of Eos, and the client's key.</summary>
    public static Config Configuration(string? keytab) =>
        (keytab is null ? Config.Empty : Keytab.ReadForClient(keytab))
            .WithFallback(Settings.Embedded("client.conf"))
            .WithFallback(MessageSerializer.Bind(ClientMessages.All))
            .WithFallback(EngineReference);

    /// <summary>
    /// The cluster client speaks in messages of DistributedPubSub, whose serializers come with that extension, which a
    /// client does not start.
    /// </summary>
    internal static Config EngineReference { get; } =
        ClusterClientReceptionist.DefaultConfig().WithFallback(DistributedPubSub.DefaultConfig());

    /// <summary>By an actor system of its own, which ends with the transport.</summary>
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
                var seeker = context.ActorOf(Props.Create(() => new GatewaySeeker(places, name)), "seeker");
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
        return new LinkProblem(isFinal ? reasons : $"no gateway answers yet: {reasons}", isFinal);

        async Task<NodeFinding> AskAsync(string place)
        {
            var finding = await probe.AskAsync(place, cancel).ConfigureAwait(false);
            return
                finding is { Name: null, IsRefused: false }
                && Uri.TryCreate($"root://{place}", UriKind.Absolute, out var endpoint)
                && await ProtocolProbe.IsXRootDAsync(endpoint, cancel).ConfigureAwait(false)
                ? new(place, null, $"{place} is a port of root://, not a cluster port such as 2552", IsRefused: true)
                : finding;
        }
    }
}
