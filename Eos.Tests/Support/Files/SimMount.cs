using System.Buffers;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Mount;
using Eos.Transfers;
using static Eos.Api.HoldProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>Sends the requests of a mount that writes to one open file and syncs after each write.</summary>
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

    /// <summary>Writes and syncs, and repeats the commit until it is known to be stored.</summary>
    /// <param name="at">The offset, or null for an append.</param>
    public async Task SyncAsync(long? at, byte[] bytes)
    {
        _held ??= await HoldAsync(HoldKind.Open);
        if (!_isDelegated)
            _isDelegated = (_held = await HoldAsync(HoldKind.Delegate)).IsDelegated;

        var unwritten = at is { } start ? Holes.Between([(start, start + bytes.Length)]) : "";
        var series = new SeriesRequest(_series.Count(isSync: true) && _isDelegated, unwritten);
        Redirect? open = _series.Take(null!, isAppend: at is null, (ulong)(at ?? 0));
        var next = default(FollowUp);
        var deadline = world.Eos.Now + TimeSpan.FromMinutes(5);
        for (CommitAttempt? attempt = null; ; open = null)
        {
            open ??= Open(at, unwritten);
            if (open is not null)
            {
                if ((at is null ? attempt?.WasAppended(open, id) : attempt?.WasWritten(open, id, false)) == true)
                    break;
                attempt = CommitAttempt.OfUpdate(open);
                var (capability, error) = await SendAsync(open, series, at ?? (long)open.Size, bytes);
                if (error is null)
                {
                    next = capability is null ? null : new(FollowUp.RedirectAfter(open, capability), null!, at is null);
                    break;
                }
                Errors.Add(error.Why);
            }
            Assert.True(world.Eos.Now < deadline, $"the write keeps failing: {string.Join(' ', Errors.Distinct())}");
            Retrying();
            await world.Loop.PauseAsync(RetryDelay);
        }

        _series.OnCommitted(next);
        _isDelegated = HasFollowUp = next is not null;
    }

    /// <summary>Sends an append as a follow-up, once. Returns its error, or null if it was stored.</summary>
    public async Task<Errno?> TryFollowUpAsync(byte[] bytes)
    {
        var open = _series.Take(null!, isAppend: true, 0)!;
        return (await SendAsync(open, new(true, ""), (long)open.Size, bytes)).Refusal?.Why;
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

    private Redirect? Open(long? at, string unwritten) =>
        world.Ask(
            h => new OpenUpdate(HeadOf(h, unwritten), path)
            {
                Modified = world.Eos.Now,
                IsAppend = at is null,
                FirstOffset = (ulong)(at ?? 0),
            },
            FirstDay.User
        ) as Redirect;

    /// <returns>The capability of the follow-up, if any.</returns>
    private async Task<TransferOutcome<string>> SendAsync(Redirect open, SeriesRequest series, long at, byte[] bytes)
    {
        Transfers++;
        var process = world[open.Locations[0]].Process;
        var admission = process.Server.Admit(open.Capability, CapabilityOperation.Write, null).Value!;
        var (file, error) = await process.Server.OpenUpdateAsync(admission, world.Eos.Now, series, default);
        if (file is not null)
        {
            await using (file)
            {
                error = await file.WriteAsync(at, new ReadOnlySequence<byte>(bytes), default);
                error ??= (await file.CloseAsync(default)).Refusal;
            }
        }
        return process.IsDead || (error is null && LosesResponse())
            ? new(null, new TransferRefusal(Errno.Communication, "the response is lost"))
            : new(file?.FollowUp, error);
    }
}
