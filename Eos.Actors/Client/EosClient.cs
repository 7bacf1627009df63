using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>
/// Talks to an Eos instance: what the CLI and embedding applications use. Every method gives its result or throws
/// <see cref="EosException"/> with the errno and text of the refusal (ENONET when no gateway answered in time). Safe
/// for concurrent use.
/// </summary>
/// <param name="timeout">For each namespace operation; null: for ever. Transfers take as long as they take.</param>
public sealed partial class EosClient(IGatewayLink link, Claim claim, TimeSpan? timeout = null) : IAsyncDisposable
{
    private const int MaxOpens = 3;

    private readonly Lazy<Transfer> _transfer = new(() => new Transfer(link.Transfer));
    private readonly Lazy<Suspects> _suspects = new(() => new Suspects(link.Transfer.Avoid, SystemClock.Instance));

    /// <summary>Shares the connections to data ports: nobody disposes a client that was made from another.</summary>
    private EosClient(EosClient origin, IGatewayLink link, Claim claim, TimeSpan? timeout)
        : this(link, claim, timeout)
    {
        _transfer = origin._transfer;
        _suspects = origin._suspects;
        Operations = origin.Operations;
        Warned = origin.Warned;
        Prove = origin.Prove;
        Verify = origin.Verify;
    }

    public Claim Claim => claim;

    internal IGatewayLink Link => link;

    /// <summary>
    /// Told why a change that was made can't have its effect now: a directory, say, wants more replicas of new files
    /// than there are nodes. On any thread.
    /// </summary>
    public Action<string>? Warned { get; set; }

    /// <summary>Shared with clients for others, so that directories hear soon which answers have arrived.</summary>
    private OpSequence Operations { get; } = new();

    /// <summary>The connections to data ports.</summary>
    internal Transfer DataPorts => _transfer.Value;

    internal Suspects Suspects => _suspects.Value;

    private bool SkipsWorkflows { get; init; }

    private Func<Claim, Claim> Prove { get; init; } = c => c;

    /// <summary>Turns what the caller has shown into a proof, for each request; null: there is nothing to do.</summary>
    private Func<Claim, CancellationToken, Task<Claim>>? Verify { get; init; }

    /// <summary>
    /// A client for somebody else over the same link, which stays this one's: the other is not to be disposed.
    /// </summary>
    public EosClient As(Claim other) => As(other, Prove);

    /// <summary>The same with proofs that end.</summary>
    /// <param name="prove">Adds a proof to the claim of each request.</param>
    public EosClient As(Claim other, Func<Claim, Claim> prove) => new(this, link, other, timeout) { Prove = prove };

    /// <summary>The same with a proof that takes time, and that may be refused.</summary>
    internal EosClient AsVerified(Claim other, Func<Claim, CancellationToken, Task<Claim>> verify) =>
        new(this, link, other, timeout) { Verify = verify };

    /// <summary>The same client, whose removals cause no events if it is a sudoer.</summary>
    public EosClient WithoutWorkflows() => new(this, link, claim, timeout) { SkipsWorkflows = true };

    /// <summary>The same client, which waits for an answer as long as that takes.</summary>
    public EosClient WithoutTimeout() => new(this, link, claim, timeout: null);

    /// <summary>
    /// Makes a directory; with <paramref name="parents"/> also what is missing above it. Mode null: as the parent's.
    /// </summary>
    public Task MakeDirectoryAsync(
        string path,
        bool parents = false,
        uint? mode = null,
        CancellationToken cancel = default
    ) => AskAsync<Done>(head => new MakeDirectory(head, path, parents, mode), cancel);

    /// <summary>Makes a directory and its missing parents, all with this mode. Null: as their parent's.</summary>
    internal Task MakeDirectoriesAsync(string path, uint? mode, CancellationToken cancel) =>
        AskAsync<Done>(head => new MakeDirectory(head, path, Parents: true, mode) { IsModeForParents = true }, cancel);

    /// <summary>All names of a directory in order, page by page; of a file, itself.</summary>
    public async IAsyncEnumerable<Entry> ListAsync(
        string path,
        bool detailed = false,
        [EnumeratorCancellation] CancellationToken cancel = default
    )
    {
        var after = "";
        while (true)
        {
            var page = await AskAsync<Listing>(head => new List(head, path, after, detailed), cancel);
            foreach (var entry in page.Entries)
                yield return entry;
            if (!page.More || page.Entries.Length == 0)
                yield break;
            after = page.Entries[^1].Name;
        }
    }

    public async Task<Entry> StatAsync(string path, CancellationToken cancel = default) =>
        (await AskAsync<Status>(head => new Stat(head, path), cancel)).Entry;

    /// <summary>The same with the length that a reader gets: without what open writers have not committed.</summary>
    internal async Task<Entry> StatStoredAsync(string path, CancellationToken cancel) =>
        (await AskAsync<Status>(head => new Stat(head, path) { IsOfStored = true }, cancel)).Entry;

    /// <summary>The whole record: a <see cref="FileInformation"/> or a <see cref="DirectoryInformation"/>.</summary>
    public Task<IFinal> InfoAsync(string path, CancellationToken cancel = default) =>
        AskAsync<IFinal>(head => new Inform(head, path), cancel);

    /// <param name="forced">Past the recycle bin; root only.</param>
    public Task RemoveAsync(string path, bool forced = false, CancellationToken cancel = default) =>
        AskAsync<Done>(
            head => new RemoveFile(head, path) { IsForced = forced, SkipsWorkflows = SkipsWorkflows },
            cancel
        );

    /// <summary>Removes the path only while it is that file: ESTALE if it is another one by now.</summary>
    public Task RemoveAsync(string path, FileId only, CancellationToken cancel = default) =>
        AskAsync<Done>(head => new RemoveFile(head, path) { Only = only }, cancel);

    public Task RemoveDirectoryAsync(string path, CancellationToken cancel = default) =>
        AskAsync<Done>(head => new RemoveDirectory(head, path), cancel);

    /// <summary>
    /// Another name, in the same directory or another; <paramref name="overwrite"/>: as `mv` does, over a file and into
    /// a directory that is there.
    /// </summary>
    public Task RenameAsync(string from, string to, bool overwrite = false, CancellationToken cancel = default) =>
        AskAsync<Done>(head => new Rename(head, from, to, overwrite), cancel);

    /// <summary>As rename(2): a file replaces a file, and a directory an empty directory.</summary>
    internal Task RenameOverAsync(string from, string to, CancellationToken cancel) =>
        AskAsync<Done>(head => new Rename(head, from, to, Overwrite: true) { IsExact = true }, cancel);

    /// <summary>Where to read; not from the filesystems that are excluded.</summary>
    /// <param name="options">EOS's query keys, as `eos.excludefsid`.</param>
    public Task<Redirect> OpenReadAsync(
        string path,
        ImmutableArray<FsId>? excluded = null,
        ImmutableSortedDictionary<string, string>? options = null,
        CancellationToken cancel = default
    ) =>
        AskAsync<Redirect>(
            head => new OpenRead(head, path) { Excluded = excluded ?? [], Options = options ?? NoOptions },
            cancel
        );

    /// <summary>Where to write; not to the filesystems that are excluded.</summary>
    public async Task<Redirect> OpenWriteAsync(
        string path,
        PutOptions options,
        ImmutableArray<FsId>? excluded = null,
        CancellationToken cancel = default
    )
    {
        // The gateway can't choose again: a directory gives the same places to the same operation.
        for (var opens = 1; ; opens++)
        {
            var redirect = await AskAsync<Redirect>(
                head => options.ToRequest(head, path) with { Excluded = excluded ?? [] },
                cancel
            );
            if (!redirect.IsOutdated || opens == MaxOpens)
                return redirect;
        }
    }

    /// <summary>Where to change the bytes of a file that is there.</summary>
    public Task<Redirect> OpenUpdateAsync(string path, CancellationToken cancel = default) =>
        OpenUpdateAsync(path, Opening.Transfer, cancel);

    internal Task<Redirect> OpenUpdateAsync(string path, Opening opening, CancellationToken cancel) =>
        AskAsync<Redirect>(head => new OpenUpdate(head, path) { Opening = opening }, cancel);

    /// <summary>Opens a file that is there, to read and change it at any offset.</summary>
    public OpenedFile Open(string path) => new(this, _transfer.Value, path, link.Transfer.Replay);

    /// <summary>Opens a file, or creates one, to read and change it at any offset.</summary>
    public async Task<OpenedFile> OpenAsync(string path, OpenIntent intent, CancellationToken cancel = default)
    {
        var file = Open(path);
        await file.BeginAsync(intent, cancel);
        return file;
    }

    /// <summary>
    /// Stores all of <paramref name="source"/> under <paramref name="path"/>: complete and durable when it returns, or
    /// not there at all. When a server fails, other places are tried, as long as the source can be set back or not much
    /// was taken of it.
    /// </summary>
    public async Task<Stored> PutAsync(
        string path,
        Stream source,
        PutOptions? options = null,
        IProgress<long>? progress = null,
        CancellationToken cancel = default
    )
    {
        var wanted = options ?? new PutOptions();
        var again = new ReplayStream(source, wanted.Replay ?? link.Transfer.Replay, cancel);
        if (wanted.Size is null && again.Left is { } left)
            wanted = wanted with { Size = (ulong)left };
        return await new Upload(this, _transfer.Value, _suspects.Value, link.Transfer).RunAsync(
            path,
            again,
            wanted,
            progress,
            cancel
        );
    }

    /// <summary>
    /// Writes the bytes of <paramref name="path"/> to <paramref name="target"/>; returns how many. Where a replica
    /// breaks off, the next one goes on.
    /// </summary>
    /// <param name="options">EOS's query keys, as `eos.excludefsid`.</param>
    public Task<long> GetAsync(
        string path,
        Stream target,
        ByteRange? range = null,
        IProgress<long>? progress = null,
        ImmutableSortedDictionary<string, string>? options = null,
        CancellationToken cancel = default
    ) =>
        DownloadBy(excluded => OpenReadAsync(path, excluded, options, cancel))
            .RunAsync(path, target, range, progress, cancel);

    public Task<Filesystems> FilesystemsAsync(CancellationToken cancel = default) =>
        AskAsync<Filesystems>(head => new ListFilesystems(head), cancel);

    public Task<Nodes> NodesAsync(CancellationToken cancel = default) =>
        AskAsync<Nodes>(head => new ListNodes(head), cancel);

    public Task<Groups> GroupsAsync(CancellationToken cancel = default) =>
        AskAsync<Groups>(head => new ListGroups(head), cancel);

    public Task<Spaces> SpacesAsync(CancellationToken cancel = default) =>
        AskAsync<Spaces>(head => new ListSpaces(head), cancel);

    public Task<Statistics> StatisticsAsync(CancellationToken cancel = default) =>
        AskAsync<Statistics>(head => new AskStatistics(head), cancel);

    /// <summary>Gives the master role to that node, by name or "host:port"; done when it has it.</summary>
    public Task<MasterMoved> MoveMasterAsync(string node, CancellationToken cancel = default) =>
        AskAsync<MasterMoved>(head => new MoveMaster(head, node), cancel);

    /// <summary>Whether standbys take the master role by themselves when it is free.</summary>
    public Task SetMasterFailoverAsync(bool on, CancellationToken cancel = default) =>
        AskAsync<Done>(head => new SetMasterFailover(head, on), cancel);

    public Task ClearMasterLogAsync(CancellationToken cancel = default) =>
        AskAsync<Done>(head => new ClearMasterLog(head), cancel);

    public Task<MasterLog> MasterLogAsync(CancellationToken cancel = default) =>
        AskAsync<MasterLog>(head => new ReadMasterLog(head), cancel);

    public Task<InstanceVersion> VersionAsync(CancellationToken cancel = default) =>
        AskAsync<InstanceVersion>(head => new AskVersion(head), cancel);

    /// <summary>An administrator's command; long reports are fetched part by part.</summary>
    public async Task<Report> AdministerAsync(
        string noun,
        string verb,
        IEnumerable<string> arguments,
        IEnumerable<KeyValuePair<string, string>>? options = null,
        CancellationToken cancel = default
    )
    {
        var args = arguments.ToImmutableArray();
        var named = ImmutableSortedDictionary.CreateRange(StringComparer.Ordinal, options ?? []);
        var whole = await AskAsync<Report>(head => new Administer(head, noun, verb, args, named), cancel);
        for (var next = whole.Next; next != 0; )
        {
            var part = await AskAsync<Report>(head => new Administer(head, noun, verb, args, named, next), cancel);
            whole = whole with
            {
                Records = whole.Records.AddRange(part.Records),
                Lines = whole.Lines.AddRange(part.Lines),
                Next = 0,
            };
            next = part.Next;
        }
        return whole;
    }

    public async ValueTask DisposeAsync()
    {
        if (_transfer.IsValueCreated)
            _transfer.Value.Dispose();
        await link.DisposeAsync();
    }

    /// <param name="open">Asks where to read, but for these filesystems.</param>
    internal Download DownloadBy(Func<ImmutableArray<FsId>, Task<Redirect>> open) =>
        new(open, _transfer.Value, _suspects.Value, link.Transfer);

    private async ValueTask<Claim> ProveAsync(CancellationToken cancel) =>
        await link.ProveAsync(Verify is null ? Prove(claim) : await Verify(claim, cancel), cancel);

    internal async Task<T> AskAsync<T>(Func<Head, IRequest> request, CancellationToken cancel)
        where T : IFinal
    {
        var lane = Operations.Begin();
        var op = lane.Op;
        using var deadline = timeout is null ? null : CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline?.CancelAfter(timeout.GetValueOrDefault());
        var either = deadline?.Token ?? cancel;
        try
        {
            var proved = await ProveAsync(either);
            var asked = request(new Head(op, op.Number, proved));
            using var span = Traces.BeginStep("gateway")?.SetTag("eos.request", asked.GetType().Name);
            await foreach (var reply in HearAsync(asked, either))
            {
                if (reply is IFinal)
                    Operations.End(lane);
                switch (reply)
                {
                    case Refused refused:
                        throw new EosException(refused.Why, refused.Text);
                    case Elsewhere elsewhere:
                        throw new RoutedException(elsewhere);
                    case T answer:
                        return answer;
                    default:
                        throw new EosException(Errno.BadMessage, $"unexpected answer {reply.GetType().Name}");
                }
            }
            throw new EosException(Errno.NoNetwork, "the connection to the gateway was closed");
        }
        catch (OperationCanceledException) when (either.IsCancellationRequested && !cancel.IsCancellationRequested)
        {
            throw new EosException(Errno.NoNetwork, "no gateway answered in time");
        }
    }
}

/// <summary>What a server says of its replica; the problem is null if it serves it.</summary>
public sealed record ReplicaState(FsId Fs, ulong Size, Checksum Checksum, Refusal? Problem)
{
    /// <summary>
    /// The bytes are one stripe of the file: the server has compared their number with what follows from the layout.
    /// </summary>
    public bool IsStripe { get; init; }

    /// <summary>Of bytes in a pack: its path below the filesystem, `@`, and their offset. Else null.</summary>
    public string? Item { get; init; }
}

/// <summary>What was stored.</summary>
public sealed record Stored(FileId File, ulong Size, Checksum Checksum);

/// <summary>Bytes from <paramref name="First"/> to <paramref name="Last"/>, both included; null: to the end.</summary>
public readonly record struct ByteRange(long First, long? Last);
