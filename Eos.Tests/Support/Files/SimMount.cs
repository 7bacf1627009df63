using System.Buffers;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Mount;
using Eos.Transfers;
using static Eos.Api.HoldProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>
/// Does the I/O of a mount that writes to one open file and syncs after each write. The product's
/// <see cref="UpdateCommit"/> and <see cref="SeriesCommit"/> decide what is sent.
/// </summary>
internal sealed class SimMount(SimServers world, string path, ulong id)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly UpdateSeries _series = new(world.Eos);
    private FileHeld? _held;
    private bool _isDelegated;

    /// <summary>The errors of all failed transfers.</summary>
    public List<Errno> Errors { get; } = [];

    /// <summary>The number of requests to data ports.</summary>
    public int Transfers { get; private set; }

    /// <summary>Whether the last commit has opened the next update.</summary>
    public bool HasFollowUp { get; private set; }

    /// <summary>Called before each retry.</summary>
    public Action Retrying { get; set; } = () => { };

    /// <summary>Returns true to lose the response to an update that was stored.</summary>
    public Func<bool> LosesResponse { get; set; } = () => false;

    private SimServers World => world;

    private ulong Id => id;

    /// <summary>Creates the file with its first data, as its owner.</summary>
    public async Task CreateAsync(byte[] bytes)
    {
        var to = Assert.IsType<Redirect>(
            world.Ask(h => new OpenWrite(h, path, (ulong)bytes.Length, true, null), FirstDay.User)
        );
        using var peers = new SimPeers(world, () => false);
        var head = DraftReopenRequest.GrantOf(to.Capability);
        await peers.StoreAsync(head, null, (body, end) => body.WriteAsync(bytes, end).AsTask(), world.Eos.Now, default);
    }

    /// <summary>Writes and syncs.</summary>
    /// <param name="at">The offset, or null for an append.</param>
    public Task SyncAsync(long? at, byte[] bytes) =>
        SyncAsync(at is null ? UpdateKind.Append : UpdateKind.Write, at ?? 0, bytes);

    public Task TruncateAsync(long length) => SyncAsync(UpdateKind.Resize, length, []);

    /// <summary>Sends an append as a follow-up, once. Returns its error, or null if it was stored.</summary>
    public async Task<Errno?> TryFollowUpAsync(byte[] bytes)
    {
        var open = _series.Take(null!, isAppend: true, 0)!;
        return (await TransferAsync(open, new(true, ""), (long)open.Size, bytes)).Refusal?.Why;
    }

    /// <summary>Returns the delegation, as a mount does when a series has ended.</summary>
    public async Task PauseAsync()
    {
        _series.Drop();
        _isDelegated = HasFollowUp = false;
        await HoldAsync(HoldKind.Return);
    }

    private Head HeadOf(Head head, string unwritten = "") =>
        head with
        {
            Op = head.Op with { Client = MountIds.Mark(head.Op.Client, id) },
            Open = _held is null ? null : new(_held.Ticket, new(_held.Entry.Id)) { Unwritten = unwritten },
        };

    public async Task<FileHeld> HoldAsync(HoldKind kind)
    {
        var inode = _held?.Entry.Id ?? world.Find(path)!.Inode;
        while (true)
        {
            var answer = world.Ask(
                h => new HoldFile(HeadOf(h), path, inode, kind, MountProtocol.Rights.Write, false),
                FirstDay.User
            );
            if (answer is not Unknown)
                return Assert.IsType<FileHeld>(answer);
            await world.Loop.PauseAsync(RetryDelay);
        }
    }

    private async Task SyncAsync(UpdateKind kind, long at, byte[] bytes)
    {
        _held ??= await HoldAsync(HoldKind.Open);
        if (!_isDelegated)
            _isDelegated = (_held = await HoldAsync(HoldKind.Delegate)).IsDelegated;

        var wantsNext = _series.Count(isSync: true) && _isDelegated;
        var series = new SeriesCommit(_series.Take(null!, kind == UpdateKind.Append, (ulong)at), wantsNext);
        await world.CommitAsync(new Writer(this, series, kind, at, bytes));
        _series.OnCommitted(series.Next);
        _isDelegated = HasFollowUp = series.Next is not null;
    }

    private Redirect Open(UpdateKind kind, long at, string unwritten, AvoidedFilesystems avoided) =>
        world.Open(
            h => new OpenUpdate(HeadOf(h, unwritten), path)
            {
                Modified = world.Eos.Now,
                IsAppend = kind == UpdateKind.Append,
                FirstOffset = (ulong)at,
                Avoided = avoided.ByUpdate,
            },
            FirstDay.User
        );

    /// <returns>The capability of the follow-up, if any.</returns>
    private async Task<string?> SendAsync(Redirect open, SeriesRequest series, long at, byte[] bytes)
    {
        var head = open.Locations[0];
        var (next, error) = await SimClientCommits.AsClientAsync(
            world.Freezer.SendAsync(head, () => TransferAsync(open, series, at, bytes))
        );
        if (error is null)
            return next;

        Errors.Add(error.Why);
        throw new TransferFault(error.Failed ?? head, error.Why, error.Text) { Reason = error.Reason };
    }

    /// <param name="bytes">The data, or empty to set the length.</param>
    /// <returns>The capability of the follow-up, if any.</returns>
    private async Task<TransferOutcome<string>> TransferAsync(
        Redirect open,
        SeriesRequest series,
        long at,
        byte[] bytes
    )
    {
        Transfers++;
        var process = world[open.Locations[0]].Process;
        var admission = process.Server.Admit(open.Capability, CapabilityOperation.Write, null).Value!;
        var (file, error) = await process.Server.OpenUpdateAsync(admission, world.Eos.Now, series, default);
        if (file is not null)
        {
            await using (file)
            {
                error = await (
                    bytes.Length == 0
                        ? file.SetLengthAsync(at, default)
                        : file.WriteAsync(at, new ReadOnlySequence<byte>(bytes), default)
                );
                error ??= (await file.CloseAsync(default)).Refusal;
            }
        }
        await world.Freezer.StepAsync(open.Locations[0]);
        return process.IsDead || (error is null && LosesResponse())
            ? new(null, new TransferRefusal(Errno.Communication, "the response is lost"))
            : new(file?.FollowUp, error);
    }

    private sealed class Writer(SimMount mount, SeriesCommit series, UpdateKind kind, long at, byte[] bytes)
        : IUpdateWriter
    {
        public UpdateKind Kind => kind;

        public CommitAttempt? LastAttempt { get; set; }

        private string Unwritten => kind == UpdateKind.Write ? Holes.Between([(at, at + bytes.Length)]) : "";

        public async Task<OpenedAttempt?> OpenAsync(AvoidedFilesystems avoided)
        {
            await mount.World.Freezer.PassWakePointAsync();
            var open = series.TakeFollowUp() ?? mount.Open(kind, at, Unwritten, avoided);
            await mount.World.Freezer.PassWakePointAsync();
            return OpenedAttempt.Of(open, () => SendAsync(open)) with { Mount = mount.Id };
        }

        public Task PrepareRetryAsync(EosException error)
        {
            mount.Retrying();
            return Task.CompletedTask;
        }

        private async Task SendAsync(Redirect open)
        {
            var isAppend = kind == UpdateKind.Append;
            var request = series.RequestFor(open, isSmall: true, Unwritten, mount.World.Eos.Now);
            var next = await mount.SendAsync(open, request, isAppend ? (long)open.Size : at, bytes);
            series.OnStored(open, next, null!, isAppend);
        }
    }
}
