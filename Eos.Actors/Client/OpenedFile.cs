using Eos.Kernel;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>
/// A file that is open for reading and changing at any offset, under whatever name it has by now. Changes count
/// together when <see cref="SyncAsync"/> returns: nobody sees some of them, and after a failure the file is as it was
/// at the last one. Not thread-safe.
/// </summary>
public sealed class OpenedFile : IAsyncDisposable
{
    private const int MostTries = 8;
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);

    private readonly EosClient _client;
    private readonly Transfer _transfer;
    private readonly long _mostReplayed;
    private string _path;

    /// <summary>Null: it is not known yet.</summary>
    private FileId? _file;

    /// <summary>A new file before its first sync, and how it is stored.</summary>
    private (FileStream Bytes, PutOptions Options)? _whole;
    private ChangeStream? _changes;

    /// <summary>The changes since the last sync, to be sent again; null: they are too many.</summary>
    private MemoryStream? _replay = new();

    internal OpenedFile(EosClient client, Transfer transfer, string path, long mostReplayed)
    {
        _client = client;
        _transfer = transfer;
        _path = path;
        _mostReplayed = mostReplayed;
    }

    /// <summary>
    /// Reads at the offset; less than wanted only at the end. Changes that were made are synced first.
    /// </summary>
    public async Task<int> ReadAsync(Memory<byte> into, long offset, CancellationToken cancel = default)
    {
        await SyncAsync(cancel);
        if (into.IsEmpty)
            return 0;
        await FindAsync(cancel);
        var target = new MemoryStream(into.Length);
        try
        {
            await _client.GetAsync(_path, target, new ByteRange(offset, offset + into.Length - 1), cancel: cancel);
        }
        catch (EosException beyond) when (beyond.Why == Errno.Invalid && target.Length == 0)
        {
            return 0;
        }
        target.GetBuffer().AsSpan(0, (int)target.Length).CopyTo(into.Span);
        return (int)target.Length;
    }

    /// <summary>Writes at the offset. What is skipped behind the end is zero.</summary>
    public async Task WriteAsync(ReadOnlyMemory<byte> bytes, long offset, CancellationToken cancel = default)
    {
        if (_whole is var (whole, _))
            await RandomAccess.WriteAsync(whole.SafeFileHandle, bytes, offset, cancel);
        else
            await ChangeAsync(to => UpdateFrames.WriteAsync(to, offset, bytes, cancel), bytes.Length, cancel);
    }

    /// <summary>Cuts the file, or lets it grow by bytes that are zero.</summary>
    public async Task SetLengthAsync(long length, CancellationToken cancel = default)
    {
        if (_whole is var (whole, _))
            whole.SetLength(length);
        else
            await ChangeAsync(to => UpdateFrames.WriteLengthAsync(to, length, cancel), 0, cancel);
    }

    /// <summary>Returns when all changes are on stable storage, and everybody reads them.</summary>
    public async Task SyncAsync(CancellationToken cancel = default)
    {
        if (_whole is var (whole, options))
        {
            whole.Position = 0;
            _file = (await _client.PutAsync(_path, whole, options, cancel: cancel)).File;
            _whole = null;
            await whole.DisposeAsync();
        }
        if (_changes is not { } changes)
            return;
        var replay = _replay;
        (_changes, _replay) = (null, new MemoryStream());
        for (var tries = 1; ; tries++)
        {
            try
            {
                if (tries > 1)
                {
                    changes = await BeginAsync(cancel);
                    await changes.WriteAsync(to => to.WriteAsync(replay!.ToArray(), cancel), cancel);
                }
                await changes.CommitAsync(cancel);
                return;
            }
            catch (EosException failure) when (MayPass(failure.Why) && replay is not null && tries < MostTries)
            {
                await Task.Delay(
                    FirstPause * (1 << tries) * (0.5 + ((uint)HashCode.Combine(this, tries) % 100 / 100.0)),
                    cancel
                );
            }
        }
    }

    /// <summary>Syncs first. What fails then is thrown: who wants to know before calls that.</summary>
    public async ValueTask DisposeAsync()
    {
        using (_whole?.Bytes)
            await SyncAsync();
    }

    /// <summary>Asks now what can be refused now.</summary>
    internal async Task BeginAsync(OpenIntent intent, CancellationToken cancel)
    {
        if (!intent.IsWhole)
        {
            _file = (await _client.OpenUpdateAsync(_path, Opening.Handle, cancel)).File;
            return;
        }
        var parent = _path[..Math.Max(1, _path.LastIndexOf('/'))];
        if (intent.MakesParents)
            await _client.MakeDirectoryAsync(parent, parents: true, cancel: cancel);
        else
            await _client.StatAsync(parent, cancel);
        if (!intent.Overwrites && await LookAsync(cancel) is not null)
            throw new EosException(Errno.Exists, $"{_path}: file exists");
        var temporary = File.Create(
            System.IO.Path.GetTempFileName(),
            0,
            FileOptions.DeleteOnClose | FileOptions.Asynchronous
        );
        _whole = (temporary, new PutOptions(Overwrite: intent.Overwrites) { Mode = intent.Mode });
    }

    private static bool MayPass(Errno why) =>
        why is Errno.Busy or Errno.Stale or Errno.TryAgain or Errno.Communication or Errno.TimedOut;

    private async Task ChangeAsync(Func<Stream, ValueTask> write, int bytes, CancellationToken cancel)
    {
        _changes ??= await BeginAsync(cancel);
        if (_replay?.Length + bytes <= _mostReplayed)
            await write(_replay!);
        else
            _replay = null;
        await _changes.WriteAsync(write, cancel);
        if (_changes.HasFailed && _replay is null)
            await SyncAsync(cancel); // throws why
    }

    private async Task<ChangeStream> BeginAsync(CancellationToken cancel)
    {
        await FindAsync(cancel);
        var redirect = await _client.OpenUpdateAsync(_path, cancel);
        return (_file ??= redirect.File) == redirect.File
            ? new ChangeStream(_transfer, redirect)
            : throw new EosException(Errno.Stale, $"{_path}: is another file by now");
    }

    /// <summary>A file that has its name no more is asked for by its number.</summary>
    private async Task FindAsync(CancellationToken cancel)
    {
        if (_file is not { } file)
            return;
        var there = await LookAsync(cancel);
        if (there is null || (there.Kind == EntryKind.File && there.Id != file.Value))
            _path = $"fxid:{file}";
    }

    private async Task<Entry?> LookAsync(CancellationToken cancel)
    {
        try
        {
            return await _client.StatAsync(_path, cancel);
        }
        catch (EosException missing) when (missing.Why is Errno.NoEntry or Errno.NotADirectory)
        {
            return null;
        }
    }
}
