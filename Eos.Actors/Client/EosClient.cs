using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Eos.Kernel;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>
/// Provides every operation of an Eos instance; most applications need only <see cref="IEosFiles"/>. Each method
/// returns its result or throws <see cref="EosException"/> with an errno and a message (ENONET if no gateway responded
/// in time). This class is thread-safe.
/// </summary>
/// <param name="timeout">
/// The timeout of each namespace operation, or null for none. It does not apply to transfers.
/// </param>
public sealed partial class EosClient(IGatewayLink link, Claim claim, TimeSpan? timeout = null)
    : IAsyncDisposable,
        IDisposable
{
    private readonly Lazy<Transfer> _transfer = new(() => new(link));
    private readonly Lazy<SuspectFilesystems> _suspects = new(() =>
        new SuspectFilesystems(link.Transfer.Avoid, SystemClock.Instance)
    );

    private readonly bool _ownsConnections = true;

    /// <summary>The error with which the credentials were rejected, or null if a request has succeeded since.</summary>
    private volatile Refusal? _rejection;

    /// <summary>Creates a client that shares the connections of <c>origin</c>, which still owns them.</summary>
    private EosClient(EosClient origin, IGatewayLink link, Claim claim, TimeSpan? timeout)
        : this(link, claim, timeout)
    {
        ArgumentNullException.ThrowIfNull(claim);
        _ownsConnections = false;
        _transfer = origin._transfer;
        _suspects = origin._suspects;
        Operations = origin.Operations;
        Warned = origin.Warned;
        CleanupTimeout = origin.CleanupTimeout;
        Prove = origin.Prove;
        Verify = origin.Verify;
    }

    /// <summary>Creates a client for a remote instance. It connects and reconnects in the background.</summary>
    /// <param name="options">The endpoints and credentials.</param>
    /// <exception cref="ArgumentException">The options are incomplete or contradictory.</exception>
    public static EosClient Connect(EosClientOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return options.Connect(notices: null);
    }

    /// <summary>Gets the identity that this client states in its requests.</summary>
    public Claim Claim => claim;

    /// <summary>Gets the interface through which applications use this client's files.</summary>
    public IEosFiles Files => field ??= new EosFiles(this);

    internal IGatewayLink Link => link;

    /// <summary>
    /// Gets or sets a callback that receives a warning if a successful change cannot take effect yet, for example when
    /// a directory requires more replicas of new files than there are nodes, or if a written stream is disposed
    /// without a commit. It may be called on any thread.
    /// </summary>
    public Action<string>? Warned { get; set; }

    /// <summary>The operation ids, shared with derived clients so that responses are acknowledged sooner.</summary>
    internal OpSequence Operations { get; } = new();

    /// <summary>The connections to data ports. Rejected credentials end the use of earlier capabilities too.</summary>
    internal Transfer DataPorts => _rejection is { } rejection ? throw rejection.ToException() : _transfer.Value;

    internal SuspectFilesystems Suspects => _suspects.Value;

    /// <summary>How long a failed or canceled upload waits for each response that it needs to end its open.</summary>
    internal TimeSpan CleanupTimeout { get; set; } = TimeSpan.FromSeconds(2);

    private ImmutableArray<Api.Anchor> Anchors { get; init; } = [];

    private bool SkipsWorkflows { get; init; }

    private Func<Claim, Claim> Prove { get; init; } = c => c;

    /// <summary>A function that turns the caller's login into credentials for each request, or null.</summary>
    private Func<Claim, CancellationToken, Task<Claim>>? Verify { get; init; }

    /// <summary>
    /// Creates a client that acts as another user over the same connection. This client still owns the connection, so
    /// disposing the returned client has no effect.
    /// </summary>
    public EosClient As(Claim other) => As(other, Prove);

    /// <summary>
    /// Creates a client that acts as another user with credentials that expire. It shares this client's connection.
    /// </summary>
    /// <param name="prove">A function that adds credentials to the claim of each request.</param>
    public EosClient As(Claim other, Func<Claim, Claim> prove) =>
        new(NotNull(prove), link, other, timeout) { Prove = prove };

    /// <summary>Creates a client for another user whose credentials are verified asynchronously and may fail.</summary>
    internal EosClient AsVerified(Claim other, Func<Claim, CancellationToken, Task<Claim>> verify) =>
        new(this, link, other, timeout) { Verify = verify };

    /// <summary>
    /// Returns a copy of this client whose removals raise no workflow events if the user is a sudoer.
    /// </summary>
    public EosClient WithoutWorkflows() => new(this, link, claim, timeout) { SkipsWorkflows = true };

    /// <summary>Returns a copy of this client whose requests have these anchors.</summary>
    internal EosClient At(params Api.Anchor[] anchors) => new(this, link, claim, timeout) { Anchors = [.. anchors] };

    /// <summary>Returns a copy of this client that waits indefinitely for responses.</summary>
    public EosClient WithoutTimeout() => new(this, link, claim, timeout: null);

    /// <summary>
    /// Creates a directory and, if <paramref name="parents"/> is true, any missing parents. If the mode is null, the
    /// parent's mode is used.
    /// </summary>
    public Task MakeDirectoryAsync(
        string path,
        bool parents = false,
        uint? mode = null,
        CancellationToken cancel = default
    ) => NotNull(path).AskAsync<Done>(head => new MakeDirectory(head, path, parents, mode), cancel);

    /// <summary>
    /// Lists all entries of a directory in order, page by page. For a file, it lists the file itself.
    /// </summary>
    public IAsyncEnumerable<Entry> ListAsync(string path, bool detailed = false, CancellationToken cancel = default) =>
        NotNull(path).ListPagesAsync(path, detailed, cancel);

    /// <summary>Gets the type, size and other basic metadata of the entry at a path.</summary>
    public async Task<Entry> StatAsync(string path, CancellationToken cancel = default)
    {
        CallerContext.Leave();
        return (await NotNull(path).AskAsync<Status>(head => new Stat(head, path), cancel)).Entry;
    }

    /// <summary>
    /// Gets the full metadata of an entry as a <see cref="FileInformation"/> or a <see cref="DirectoryInformation"/>.
    /// </summary>
    public Task<IFinal> InfoAsync(string path, CancellationToken cancel = default) =>
        NotNull(path).AskAsync<IFinal>(head => new Inform(head, path), cancel);

    /// <summary>Removes a file.</summary>
    /// <param name="forced">Whether to bypass the recycle bin, which only root may do.</param>
    public Task RemoveAsync(string path, bool forced = false, CancellationToken cancel = default) =>
        NotNull(path)
            .AskAsync<Done>(
                head => new RemoveFile(head, path) { IsForced = forced, SkipsWorkflows = SkipsWorkflows },
                cancel
            );

    /// <summary>
    /// Removes a path only if it still refers to the specified file. If it refers to another file, the call fails with
    /// ESTALE.
    /// </summary>
    public Task RemoveAsync(string path, FileId only, CancellationToken cancel = default) =>
        NotNull(path).AskAsync<Done>(head => new RemoveFile(head, path) { Only = only }, cancel);

    /// <summary>Removes an empty directory.</summary>
    public Task RemoveDirectoryAsync(string path, CancellationToken cancel = default) =>
        NotNull(path).AskAsync<Done>(head => new RemoveDirectory(head, path), cancel);

    /// <summary>
    /// Renames an entry within its directory or into another. If <paramref name="overwrite"/> is true, it acts like
    /// `mv`: it replaces an existing file, or moves the entry into an existing directory.
    /// </summary>
    public Task RenameAsync(string from, string to, bool overwrite = false, CancellationToken cancel = default) =>
        NotNull(from).NotNull(to).AskAsync<Done>(head => new Rename(head, from, to, overwrite), cancel);

    /// <summary>Gets the location from which to read a file, avoiding the excluded filesystems.</summary>
    /// <param name="options">EOS query parameters, such as `eos.excludefsid`.</param>
    public Task<Redirect> OpenReadAsync(
        string path,
        ImmutableArray<FsId>? excluded = null,
        ImmutableSortedDictionary<string, string>? options = null,
        CancellationToken cancel = default
    ) =>
        NotNull(path)
            .AskAsync<Redirect>(
                head => new OpenRead(head, path) { Excluded = excluded ?? [], Options = options ?? NoOptions },
                cancel
            );

    /// <summary>Opens an upload and returns the location to write to, avoiding the excluded filesystems.</summary>
    public async Task<Redirect> OpenWriteAsync(
        string path,
        PutOptions options,
        ImmutableArray<FsId>? excluded = null,
        CancellationToken cancel = default
    )
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(path);
        ArgumentNullException.ThrowIfNull(options);
        return await OpenWriteAsync(head => options.ToConcurrentRequest(head, path, excluded ?? []), cancel);
    }

    internal Task<Redirect> OpenWriteAsync(Func<Head, OpenWrite> request, CancellationToken cancel) =>
        Upload.OpenAsync(this, request, cancel);

    /// <summary>Opens an update of an existing file and returns the location to write to.</summary>
    public Task<Redirect> OpenUpdateAsync(string path, CancellationToken cancel = default) =>
        NotNull(path).OpenUpdateAsync(path, Opening.Transfer, cancel);

    internal Task<Redirect> OpenUpdateAsync(string path, Opening opening, CancellationToken cancel) =>
        this.OpenUpdateAsync(head => new OpenUpdate(head, path) { Opening = opening }, cancel);

    /// <summary>Opens an existing file for reading and writing at any offset.</summary>
    public OpenedFile Open(string path) => new(NotNull(path), _transfer.Value, path, link.Transfer.Replay);

    /// <summary>Opens or creates a file for reading and writing at any offset.</summary>
    public async Task<OpenedFile> OpenAsync(string path, OpenIntent intent, CancellationToken cancel = default)
    {
        CallerContext.Leave();
        var file = NotNull(intent).Open(path);
        await file.BeginAsync(intent, cancel);
        return file;
    }

    /// <summary>
    /// Uploads all of <paramref name="source"/> to <paramref name="path"/> atomically: the file is either complete and
    /// durable on return, or not stored at all. If a server fails, other locations are tried, provided that the source
    /// is seekable or little of it has been read.
    /// </summary>
    public async Task<Stored> PutAsync(
        string path,
        Stream source,
        PutOptions? options = null,
        IProgress<long>? progress = null,
        CancellationToken cancel = default
    )
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(path);
        ArgumentNullException.ThrowIfNull(source);
        return await new Upload(new(this, path)).RunAsync(source, options ?? new(), progress, cancel);
    }

    /// <summary>
    /// Downloads <paramref name="path"/> to <paramref name="target"/> and returns the number of bytes written. If a
    /// replica fails midway, the download continues from the next one.
    /// </summary>
    /// <param name="options">EOS query parameters, such as `eos.excludefsid`.</param>
    public Task<long> GetAsync(
        string path,
        Stream target,
        ByteRange? range = null,
        IProgress<long>? progress = null,
        ImmutableSortedDictionary<string, string>? options = null,
        CancellationToken cancel = default
    ) =>
        NotNull(path)
            .NotNull(target)
            .CreateDownload(path, range, excluded => OpenReadAsync(path, excluded, options, cancel))
            .RunAsync(target, progress, cancel);

    /// <summary>Closes the connections, unless this client was derived from another one.</summary>
    public async ValueTask DisposeAsync()
    {
        CallerContext.Leave();
        if (!_ownsConnections)
            return;
        if (_transfer.IsValueCreated)
            _transfer.Value.Dispose();
        await link.DisposeAsync();
    }

    /// <inheritdoc cref="DisposeAsync"/>
    public void Dispose() => Blocking.Run(() => DisposeAsync().AsTask());

    /// <param name="open">Requests a read location that avoids the specified filesystems.</param>
    internal Download CreateDownload(string path, ByteRange? range, Func<ImmutableArray<FsId>, Task<Redirect>> open) =>
        new(this, path, range, open);

    internal EosClient NotNull(object argument, [CallerArgumentExpression(nameof(argument))] string name = "") =>
        argument is null ? throw new ArgumentNullException(name) : this;

    internal async ValueTask<Claim> ProveAsync(CancellationToken cancel) =>
        await link.ProveAsync(Verify is null ? Prove(claim) : await Verify(claim, cancel), cancel);

    /// <param name="expected">An errno for which the error response is returned instead of thrown.</param>
    internal async Task<T> AskAsync<T>(Func<Head, IRequest> request, CancellationToken cancel, Errno? expected = null)
        where T : IFinal
    {
        CallerContext.Leave();
        var lane = Operations.Begin();
        var op = lane.Op;
        using var deadline = timeout is null ? null : CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline?.CancelAfter(timeout.GetValueOrDefault());
        var either = deadline?.Token ?? cancel;
        try
        {
            var proved = await ProveAsync(either);
            var asked = request(new Head(op, op.Number, proved) { Anchors = Anchors });
            using var span = Traces.BeginStep("gateway")?.SetTag("eos.request", asked.GetType().Name);
            await foreach (var reply in RequestRetries.SendAsync(this, asked, request, either))
            {
                if (reply is IFinal)
                    Operations.End(lane);
                switch (reply)
                {
                    case Refused { Reason: ErrorReason.CopyPending }:
                        // The gateway has waited for some seconds. Each answer shows progress, so the timeout restarts.
                        return await AskAsync<T>(request, cancel, expected);
                    case Refused refused when refused.Why != expected:
                        throw refused.Refusal.ToException();
                    case Elsewhere probed
                        when probed.Why == expected && new Refused(op, probed.Why, probed.Path) is T missing:
                        return missing;
                    case Elsewhere elsewhere:
                        throw new RoutedException(elsewhere);
                    case T answer:
                        _rejection = null;
                        return answer;
                    default:
                        throw new EosException(Errno.BadMessage, $"unexpected response {reply.GetType().Name}");
                }
            }
            throw new EosException(Errno.NoNetwork, "the connection to the gateway was closed");
        }
        catch (EosException rejected) when (rejected.RejectsCredentials)
        {
            _rejection = new(rejected.Why, rejected.Message) { Reason = rejected.Reason };
            throw;
        }
        catch (OperationCanceledException) when (either.IsCancellationRequested && !cancel.IsCancellationRequested)
        {
            throw new EosException(Errno.NoNetwork, GatewayLink.DescribeTimeout(link));
        }
    }
}
