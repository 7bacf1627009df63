using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// The base class of replica commands. Looks up the file, requires root, and builds the capability that describes the
/// file's contents and locations to filesystems.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class ReplicaOperation(Head head, VirtualIdentity who, OperationFacts facts)
    : Operation(head, who, facts)
{
    /// <summary>How long a command waits for its orders. Orders that take longer continue in the background.</summary>
    internal TimeSpan Timeout => Facts.Settings.RequestDeadline / 2;

    /// <summary>The class in which sources and targets schedule the operation's transfers.</summary>
    internal IoClass IoClass { get; set; } = IoClass.Repair;

    /// <summary>The max rate of each transfer of a service, in bytes per second, or 0 for no limit.</summary>
    private protected virtual ulong Bandwidth => 0;

    /// <summary>Resolves a path argument to its file. Fails unless the caller is root.</summary>
    protected async Task<Result<(EosPath Path, FoundFile File)>> FindFileAsync(string text)
    {
        var (path, refused) = await ParseAsync(text);
        if (refused is not null)
            return new(refused);
        if (!Who.IsRoot)
            return Refuse(Errno.NotPermitted, $"{path}: only root may manage replicas");
        var (found, end) = await StatEntryAsync(path);
        if (end is not null)
            return new(end);
        if (found is not FoundFile file)
            return Refuse(Errno.IsADirectory, $"{path}: is a directory");
        return (path, file);
    }

    /// <summary>Returns the file's locations that can currently be read, best first.</summary>
    protected ImmutableArray<FsId> Serving(FileRecord file) =>
        Access.Order(
            ViewRules.Holders(Facts.View(), file.Content.Locations, Facts.Now, Facts.Settings.OfflineAfter),
            Geotag,
            Facts.Turn
        );

    protected string Capability(EosPath path, DirectoryId parent, FileRecord file, ImmutableArray<FsId> serving) =>
        Facts.Sign(ToRead(path, parent, file, serving));

    private protected Capability ToRead(
        EosPath path,
        DirectoryId parent,
        FileRecord file,
        ImmutableArray<FsId> serving
    ) =>
        new Capability(
            CapabilityOperation.Read,
            file.Open,
            file.Id,
            parent,
            path.ToString(),
            ViewRules.Places(Facts.View(), serving),
            new CapabilityContent(
                file.Content.Layout,
                file.Content.Checksum,
                file.Content.Size,
                0,
                Facts.Settings.MaxFileSize,
                0
            ),
            new CapabilityGrant(file.Owner.Uid, file.Owner.Gid, Facts.Now + Facts.Settings.CapabilityLife)
        )
        {
            Generation = file.Content.Generation,
            Lineage = file.Content.Lineage,
            IoClass = IoClass,
            Pace = new CapabilityPace(Bandwidth, SyncsEach: false),
        };

    /// <summary>Checks whether a new copy of the file is to be made by a <see cref="Fill"/>.</summary>
    private protected bool NeedsFill(FileRecord file) => FillPolicy.IsChanging(file, Facts.Now);

    /// <summary>Like <see cref="AwaitOrdersAsync"/>, but leaves the copies of a changing file to the job.</summary>
    private protected async Task<(Refusal? Failure, string? Job)> AwaitCopiesAsync(
        FoundFile found,
        ImmutableArray<ReplicaOrder> orders,
        string service,
        StoredJob sequel
    )
    {
        var file = found.Record;
        var isFutile =
            NeedsFill(file) && (file.Content.Size > FillPolicy.MaxBytesToRisk || !file.Content.Fills.IsEmpty);
        if (isFutile && !orders.IsEmpty && await QueueAsync(service, sequel) is { } queued)
            return (null, queued);

        var result = await AwaitOrdersAsync(orders, service, sequel);
        if (result.Failure is null)
            return result;

        var reply = await AskAsync(new LookupFiles(found.Parent, Facts.NewOp(), [file.Id]));
        var hasChanged = reply is FilesFound { Files: [{ File: var now }] } && now.Open != file.Open && NeedsFill(now);
        return hasChanged && await QueueAsync(service, sequel) is { } job ? (null, job) : result;
    }

    /// <summary>Sends a command's orders and waits for them.</summary>
    /// <param name="sequel">The job that finishes the work if it takes longer, even across a restart.</param>
    /// <returns>The first failure, or the job's name as <c>SERVICE FXID</c>. Both are null if done.</returns>
    private protected async Task<(Refusal? Failure, string? Job)> AwaitOrdersAsync(
        ImmutableArray<ReplicaOrder> orders,
        string service,
        StoredJob sequel
    )
    {
        var results = await Context.OrderAsync(orders, Timeout);
        if (results.FirstOrDefault(result => result.Why != Errno.None) is { } failed)
            return (new Refusal(failed.Why, $"filesystem {failed.Fs}: {failed.Text}"), null);

        var goesOn = results.Any(result => result.IsPending);
        return (null, goesOn ? await QueueAsync(service, sequel) : null);
    }

    /// <summary>Creates the job that verifies all copies of a file and recreates the bad ones.</summary>
    private protected StoredJob RepairOf(FileRecord file) => new(file.Id, "", "verify and repair", file.Open, Op);

    /// <returns>The job's name, or null if no master accepted it.</returns>
    private protected async Task<string?> QueueAsync(string service, StoredJob job) =>
        await RunnerProtocol.QueueAsync(Context, service, job, Facts.Settings.NodePatience)
            ? $"{service} {job.File}"
            : null;

    /// <summary>Returns the sources for a new replica or stripe, in order of preference.</summary>
    /// <param name="moves">Whether to put the source last, as repairing it would undo the move.</param>
    private protected ImmutableArray<FsId> SourcesOf(FileRecord file, FsId source, bool moves)
    {
        var others = Serving(file).Remove(source);
        return moves ? [.. others, source] : [source, .. others];
    }

    /// <summary>Creates a request to drop the replica on one filesystem and keep all others.</summary>
    private protected DropRequest DropOf(EosPath path, DirectoryId parent, FileRecord file, FsId fs)
    {
        var serving = Serving(file);
        return new DropRequest(file, serving.Remove(fs), Capability(path, parent, file, serving));
    }

    /// <summary>Queries a filesystem for a file's size without its holes. Falls back to the full size.</summary>
    /// <param name="sources">The sources for a copy, in order of preference.</param>
    private protected async Task<ulong> MeasureStoredSizeAsync(FoundFile found, IEnumerable<FsId> sources)
    {
        var file = found.Record;
        var size = file.Content.Size;
        if (size < BlockTable.UsualBlockSize || sources.ToList() is not [var source, ..])
            return size;

        var capability = Capability(found.Path, found.Parent, file, [source]);
        var look = new ReplicaOrder(source, Facts.NewOp(), OrderKind.Look, file.Id, capability);
        var result = (await Context.OrderAsync([look], Timeout))[0];
        return size - Math.Min(size, result.HoleBytes * (ulong)file.Content.Layout.Needed);
    }

    /// <summary>Checks that the target filesystem can copy the file from the source. Returns null if so.</summary>
    /// <remarks>The file may be sparse, so the target itself decides whether it fits.</remarks>
    protected Refusal? WhyNot(FileRecord file, FsId source, FsId target)
    {
        var there = ViewRules
            .Candidates(Facts.View(), Facts.Now, Facts.Settings.OfflineAfter)
            .FirstOrDefault(c => c.Fs == target);
        return !file.Content.Locations.Contains(source)
                ? new Refusal(Errno.NoEntry, $"no replica on filesystem {source}")
            : file.Content.Locations.Contains(target)
                ? new Refusal(Errno.Exists, $"filesystem {target} has a replica already")
            : !Serving(file).Contains(source)
                ? new Refusal(Errno.NetworkUnreachable, $"filesystem {source} is not available for reading")
            : there is null ? new Refusal(Errno.NoEntry, $"there is no filesystem {target}")
            : !there.Writable ? new Refusal(Errno.ReadOnly, $"filesystem {target} is not writable")
            : there.Usable == 0
                ? new Refusal(Errno.NoSpace, $"filesystem {target} has no free space for {file.Content.Size} bytes")
            : null;
    }

    /// <summary>Records the open of a conversion in the directory.</summary>
    /// <returns>The capability to write to the new locations.</returns>
    private protected async Task<Result<string>> OpenConversionAsync(
        FoundFile found,
        LayoutId layout,
        ImmutableArray<FsId> places,
        DirectoryProtocol.Call call
    )
    {
        var file = found.Record;
        var content = file.Content;
        var wanted = new DirectoryProtocol.OpenPlan(file.Id, layout, places, content.Size)
        {
            Booking = content.Size,
            Converts = file.Open,
        };
        var reply = await AskAsync(new DirectoryProtocol.OpenConversion(found.Parent, call, found.Entry.Name, wanted));
        if (reply is not DirectoryProtocol.FileOpened { Open: var open })
            return Refuse(reply, found.Path);

        var sum = layout.Checksum == content.Layout.Checksum ? content.Checksum : new Checksum(layout.Checksum, "");
        var capability = new Capability(
            CapabilityOperation.Write,
            open.Id,
            file.Id,
            found.Parent,
            found.Path.ToString(),
            ViewRules.Places(Facts.View(), open.Plan.Locations),
            new CapabilityContent(open.Plan.Layout, sum, open.Plan.Size, 0, 0, content.Size),
            new CapabilityGrant(file.Owner.Uid, file.Owner.Gid, Facts.Now + Facts.Settings.CapabilityLife)
        )
        {
            Modified = file.Times.Modified,
            IsConversion = true,
            IsSmall = content.Size <= Fst.Capability.SmallBytes,
            FansOut = true,
            Converts = file.Open,
            IoClass = IoClass,
            Generation = content.Generation,
            Lineage = content.Lineage,
        };
        return Facts.Sign(capability);
    }
}
