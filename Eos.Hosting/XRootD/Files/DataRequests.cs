using System.Buffers.Binary;
using System.Collections.Concurrent;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Host.XRootD;

/// <summary>
/// Serves a session at the XRootD data port, opening files by the capability in the namespace port's redirect.
/// </summary>
internal sealed partial class DataRequests(
    RootSession session,
    DataServer server,
    WaitingFiles waiting,
    HandleMaintainer handles,
    OpenFileBudget budget,
    Func<EosClient> gateway,
    CopyGrants grants,
    int maxFiles,
    TimeSpan timeout,
    int firstHandle
) : IRootRequests
{
    public const int ChunkLength = BlockTable.UsualBlockSize; // One block per read or write fits in the CPU cache.

    private readonly ConcurrentDictionary<uint, OpenFile> _files = new();
    private int _lastHandle = unchecked(firstHandle - 1);

    public bool HasOpenFiles => !_files.IsEmpty;

    private ReadRequests Reads => field ??= new ReadRequests(session, Find);

    public async Task<Reply?> HandleAsync(Request request, CancellationToken cancel) =>
        request.Code switch
        {
            RequestCode.Open => await OpenAsync(request, cancel),
            RequestCode.Read => await Reads.ReadAsync(request, withSums: false, cancel),
            RequestCode.PageRead => await Reads.ReadAsync(request, withSums: true, cancel),
            RequestCode.ReadVector => await Reads.ReadVectorAsync(request, cancel),
            RequestCode.Close => await CloseAsync(request),
            RequestCode.Stat when request.Payload.IsEmpty => Stat(
                Find(BinaryPrimitives.ReadUInt32BigEndian(request.Header.Span[16..]))
            ),
            RequestCode.Truncate when request.Payload.IsEmpty => await TruncateAsync(request, cancel),
            RequestCode.Truncate => await TruncateByPathAsync(request, cancel),
            RequestCode.Sync => await SyncAsync(Find(request.Handle), cancel),
            RequestCode.Checkpoint => await Checkpoints.AnswerAsync(request, Find(request.Handle), cancel),
            RequestCode.Query when request.UInt16(4) == (int)QueryType.Configuration => ServerResponses.Configuration(
                request.Text,
                "server",
                session.Network.HasCopies
            ),
            RequestCode.Attributes when request.Payload.Span is [] or [0, ..] => await AttributesAsync(request, cancel),
            _ when IsNamespaceRequest(request) => RedirectToNamespace(request), // A checksum query after a copy is one.
            _ => Reply.Error(RootError.Unsupported, $"request {(int)request.Code} is not supported"),
        };

    public bool Blocks(Request request) =>
        request.Code switch
        {
            RequestCode.Open => false, // First waits for the filesystem's actor.
            RequestCode.Close => _files.GetValueOrDefault(request.Handle)?.File is not ReadFile,
            _ => true,
        };

    /// <summary>Hands files open for writing to <see cref="WaitingFiles"/>, in case the client reconnects.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var handle in _files.Keys)
            if (_files.TryRemove(handle, out var open))
                await waiting.AddAsync(open.Path.Value(FstProtocol.CapabilityQuery), open.File);
    }

    private static Reply Stat(ServedFile file) => Reply.Text(StatText.Of(file));

    private Task<Reply> AttributesAsync(Request request, CancellationToken cancel) =>
        _files.TryGetValue(request.Handle, out var open)
            ? open.Attributes.AnswerAsync(request, open.File.Id, cancel)
            : Task.FromResult(NotOpen);

    private async Task<Reply> CloseAsync(Request request)
    {
        if (!_files.TryRemove(request.Handle, out var open))
            return Reply.Error(RootError.FileNotOpen, "close does not refer to an open file");
        var file = open.File;
        await file.LockAsync(CancellationToken.None); // A requested commit continues even if the client disconnects.
        try
        {
            if (file.CopyJob is { IsDone: false })
                return Reply.Error(RootError.Filesystem, "the third-party copy is not complete");
            if (file.BadPieces > 0)
                return Reply.Error(RootError.ChecksumWrong, $"{file.BadPieces} uncorrected checksum errors");
            if (await file.CloseAsync(CancellationToken.None) is { } refusal)
                return ToErrorReply(refusal);
            await open.Attributes.StoreAsync(file.Id);
            return Reply.Done;
        }
        finally
        {
            file.Unlock(isLast: true);
            await file.EndAsync();
        }
    }

    /// <summary>Commits the changes to an existing file, or advances the third-party copy to this file.</summary>
    private async Task<Reply> SyncAsync(ServedFile file, CancellationToken cancel)
    {
        if (file.CopyJob is { } order)
        {
            var failure = await order.SyncAsync((at, run, end) => StoreAsync(file, at, run, end), timeout, cancel);
            return failure is null ? Reply.Done : ToErrorReply(failure);
        }
        await file.LockAsync(cancel);
        try
        {
            return await file.SyncAsync(cancel) is { } refusal ? ToErrorReply(refusal) : Reply.Done;
        }
        finally
        {
            file.Unlock();
        }
    }

    private async Task<Reply> TruncateAsync(Request request, CancellationToken cancel)
    {
        var file = Find(request.Handle);
        await file.LockAsync(cancel);
        try
        {
            return await file.SetLengthAsync(LengthIn(request), cancel) is { } refusal
                ? ToErrorReply(refusal)
                : Reply.Done;
        }
        finally
        {
            file.Unlock();
        }
    }

    /// <summary>Truncates a file after a redirect from the namespace port, which supplied the capability.</summary>
    private async Task<Reply> TruncateByPathAsync(Request request, CancellationToken cancel)
    {
        var path = RootPath.Parse(request.Text);
        var length = LengthIn(request);
        var (file, why) = await handles.Server.OpenAsync(new(path.Value(FstProtocol.CapabilityQuery)), cancel);
        if (file is null)
            return ToErrorReply(why!);
        try
        {
            var refusal = await file.SetLengthAsync(length, cancel) ?? await file.CloseAsync(cancel);
            return refusal is null ? Reply.Done : ToErrorReply(refusal);
        }
        finally
        {
            await file.AbandonAsync();
        }
    }

    private static long LengthIn(Request request) =>
        request.Int64(8) is >= 0 and var length
            ? length
            : throw new EosException(Errno.Invalid, "the length must not be negative");

    private static bool IsNamespaceRequest(Request request) =>
        request.Code
            is RequestCode.Query
                or RequestCode.Stat
                or RequestCode.StatMany
                or RequestCode.List
                or RequestCode.Locate
                or RequestCode.Chmod
                or RequestCode.MakeDirectory
                or RequestCode.Move
                or RequestCode.Remove
                or RequestCode.RemoveDirectory
                or RequestCode.Attributes
                or RequestCode.Prepare;

    private Reply RedirectToNamespace(Request request) =>
        session.Manager is var (host, port)
            ? session.Opened.Redirect(request, host, port)
            : Reply.Error(RootError.Unsupported, "this port serves only file data; use eos.root.port for the rest");

    private ServedFile Find(uint handle) =>
        _files.TryGetValue(handle, out var open)
            ? open.File
            : throw new RootException(RootError.FileNotOpen, "the request does not refer to an open file");

    private static Reply ToErrorReply(TransferRefusal refusal) => Reply.Error(refusal.Why, refusal.Text);
}
