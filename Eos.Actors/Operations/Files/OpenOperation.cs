using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Traffic;
using Eos.Views;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>The base class of operations that open a file for reading or writing.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class OpenOperation(Head head, VirtualIdentity who, OperationFacts facts) : Operation(head, who, facts)
{
    private const ulong Megabyte = 1_000_000;

    private readonly Head _head = head;

    /// <summary>The size up to which a mount's file is stored regardless of the current quota, in bytes.</summary>
    internal ulong Granted { get; init; }

    /// <summary>The filesystems that refused connections during this request.</summary>
    protected ImmutableHashSet<FsId> Lost { get; private set; } = [];

    /// <summary><see cref="Lost"/> plus the filesystems that just went offline and may be back soon.</summary>
    protected IEnumerable<FsId> JustLost =>
        Lost.Union(ViewRules.JustLost(Facts.View(), Facts.Now, Facts.Settings.LossPatience));

    /// <summary>The filesystems of drained nodes that are down. They will return, so clients wait for them.</summary>
    private protected IEnumerable<FsId> Restarting =>
        ViewRules.Drained(Facts.View()).Where(fs => Facts.Places.PresenceOf(fs) == Presence.Away);

    /// <summary>Whether no filesystem has reported yet, or one has not finished its boot.</summary>
    private bool AreFilesystemsStarting =>
        Facts.View().Filesystems.Count == 0
        || Facts
            .View()
            .Filesystems.Any(fs =>
                fs.Value.Report.Health.Boot is >= FstProtocol.BootStatus.Down and < FstProtocol.BootStatus.Booted
            );

    /// <summary>
    /// Checks whether a space looks like a single server, or gives a file too few replicas, only because the gateway
    /// has just started and has not heard from all disks.
    /// </summary>
    private protected bool MayBePlacedBetterSoon(LayoutChoice choice, ImmutableArray<FsId> chosen) =>
        Facts.IsLearning
        && Facts.View().ExtentOf(choice.Space) != SpaceExtent.SeveralNodes
        && choice.Stripes > 1
        && ((chosen.Length < choice.Stripes && AreFilesystemsStarting) || HasUnheardNode);

    private bool HasUnheardNode =>
        Facts.Roster() is { } roster
        && roster
            .Running.Select(info => info.DataAddress)
            .Except(Facts.View().Filesystems.Values.Select(fs => fs.Report.Identity.Node).Append(""))
            .Any();

    /// <summary>Checks whether suitable filesystems may only be unknown to this node or briefly offline.</summary>
    private protected bool MayBePlacedSoon(Refusal refusal, LayoutChoice choice) =>
        refusal.Why is Errno.NoSpace or Errno.NoNetwork or Errno.TryAgain
        && (
            (Facts.IsLearning && (choice.Stripes > 1 || AreFilesystemsStarting))
            || JustLost.Any()
            || (refusal.Why != Errno.NoSpace && Restarting.Any())
        );

    /// <summary>
    /// Ends the open of an upload whose capability the caller holds, even an expired one. The directory receives this
    /// before the operation's own requests. It does nothing if the upload has been committed.
    /// </summary>
    private protected void AbandonUpload(string capability)
    {
        if (
            capability.Length > 0
            && Facts.SigningKeys() is { } keys
            && SignedCapability.Open(capability, keys, Instant.Epoch).Capability
                is { Operation: CapabilityOperation.Write } upload
        )
            Context.TellDirectory(
                new FstProtocol.AbandonOpen(upload.Directory, Facts.NewOp(), upload.Open, upload.File)
            );
    }

    /// <summary>Checks whether a filesystem that the open missed is now online, so that a retry will find it.</summary>
    private protected bool HasReturned(IEnumerable<FsId> missed) =>
        missed.Except(Lost).Any(fs => Facts.Places.PresenceOf(fs) == Presence.Online);

    /// <summary>Checks whether any filesystem refuses connections, and adds those to <see cref="Lost"/>.</summary>
    protected async Task<bool> HasLostAsync(ImmutableArray<FsId> filesystems)
    {
        var places = ViewRules.RemotePlaces(Facts.View(), filesystems);
        if (!places.IsEmpty)
            Lost = Lost.Union(await Context.FindRefusingAsync(places));
        return filesystems.Any(Lost.Contains);
    }

    /// <summary>Returns the workflow events for the opening user, or null if workflows are off.</summary>
    private protected WorkflowEvents? EventsOf(VirtualIdentity who, RequestOptions options) =>
        WorkflowEvents.For(_head, who, options.Workflow, Facts, Context);

    /// <summary>Returns the client info for data servers, including whether they must report the close.</summary>
    private protected async Task<TransferClient> ClientOfAsync(
        VirtualIdentity who,
        RequestOptions options,
        EosPath real,
        DirectoryRecord directory,
        bool writes
    )
    {
        var events = real.Role.IsUnfinished() ? null : EventsOf(who, options);
        var close = writes ? WorkflowNames.CloseWrite : WorkflowNames.CloseRead;
        var hasEvent = events is not null && await events.HasAsync(close, directory);
        return new TransferClient(who.Name, who.Host, who.Protocol, who.App)
        {
            Workflow = hasEvent ? events!.Workflow : "",
            ReportsClose = hasEvent || (writes && (Facts.IsAudited || PolicyConversions.AreOn(Facts))),
        };
    }

    /// <summary>Fires the create event, and abandons the open if its action fails.</summary>
    private protected async Task<IFinal?> FireCreateEventAsync(
        EosPath real,
        DirectoryRecord directory,
        DirectoryProtocol.FileOpened opened,
        RequestOptions options
    )
    {
        if (EventsOf(Who, options) is not { } events)
            return null;
        var failure = await events.FireAsync(WorkflowNames.Create, real, directory, opened.Open.File, null);
        if (failure is not null)
            Context.TellDirectory(
                new FstProtocol.AbandonOpen(opened.Directory, Facts.NewOp(), opened.Open.Id, opened.Open.File)
            );
        return failure;
    }

    /// <summary>Checks whether traffic shaping limits the writes of this caller.</summary>
    private protected bool IsWriteLimited(TransferClient client) =>
        Facts.Traffic?.Shaper is { HasLimits: true } shaper
        && shaper.Limits(new(client, Who.Uid, Who.Gid, "", default, default, default, 0, Writes: true));

    /// <summary>Checks that a client-supplied checksum has the same type as the file's checksum.</summary>
    private protected static Refusal? ValidateChecksumType(RequestOptions options, LayoutChoice choice) =>
        options.ChecksumType is { } type && type != choice.Checksum
            ? new Refusal(
                Errno.Invalid,
                $"checksum type '{type.Name()}' does not match the file's type {choice.Checksum.Name()}"
            )
        : options.Checksum.Length > 0 && choice.Checksum == ChecksumType.None
            ? new Refusal(Errno.Invalid, "the file's layout has no checksum")
        : null;

    /// <summary>Returns the bandwidth, sync mode and priority that the I/O policies give a transfer.</summary>
    protected CapabilityPace Pace(
        string space,
        ImmutableSortedDictionary<string, string> attributes,
        RequestOptions options,
        bool writes
    )
    {
        var keys = Facts.View().Configuration.SpaceKeys(space);
        if ((options.Bandwidth ?? options.IoType) is null && !IoPolicy.HasPolicyKey(keys.Keys.Concat(attributes.Keys)))
            return CapabilityPace.None;

        var users = Facts.Users();
        var plan = IoPolicy.Decide(
            new IoQuestion(
                writes,
                key => keys.GetValueOrDefault(key),
                attributes,
                options,
                Who.App,
                name => users.Uid(name) == Who.Uid,
                name => users.Gid(name) == Who.Gid
            )
            {
                SpaceKeys = keys.Keys,
            }
        );
        return plan == IoPlan.None
            ? CapabilityPace.None
            : new CapabilityPace(plan.Bandwidth * Megabyte, writes && plan.SyncsEach) { DiskWeight = plan.DiskWeight };
    }
}
