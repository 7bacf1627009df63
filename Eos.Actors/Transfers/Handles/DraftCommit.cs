using System.Buffers;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Brings a draft into its file: the ranges that were written go onto the newest generation, as an update; a file that
/// is not stored yet goes as an upload. Sending the same ranges again is harmless, so a commit that lost against
/// another writer, or whose outcome is unknown, is repeated.
/// </summary>
internal sealed class DraftCommit(HandleParts parts, Draft draft, Capability opened)
{
    /// <summary>A file that moves to another directory is in none for a moment.</summary>
    private const int TriesOfMissing = 5;
    private const int LeastTries = 3;

    /// <summary>Other writers, and replicas that are being made, are waited for so many times longer.</summary>
    private const int TurnTimeout = 30;
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The disk has no room for a second copy of a whole file: the draft's space is given back while it is sent.
    /// </summary>
    private bool _isInPlace;

    /// <summary>That has begun, so there is no second try.</summary>
    private bool _isConsumed;

    private Instant Modified => opened.Modified ?? draft.Modified;

    /// <summary>All places of the file may lie on the draft's disk.</summary>
    private bool IsShortOfRoom => draft.Space.Room < 2 * opened.Content.Layout.PhysicalOf((ulong)draft.Bytes);

    /// <summary>Returns when the changes are on stable storage everywhere, and the draft is empty.</summary>
    /// <exception cref="EosException">ESTALE: the file is gone. EAGAIN: the outcome may be unknown.</exception>
    public async Task RunAsync(Instant? goneSince)
    {
        var clock = parts.Server.Clock;
        var began = clock.Now;
        if (draft.Space.IsReserved || IsShortOfRoom)
            draft.Space.Release();
        for (var tries = 1; ; tries++)
        {
            var tried = clock.Now;
            var turn = TimeSpan.Zero;
            try
            {
                var size = draft.Basis.IsStored ? default(ulong?) : (ulong)draft.Length;
                var ask = new Reopening(draft.Capability, draft.Basis.File, Modified, size)
                {
                    GoneSince = goneSince,
                    IsInPlace = _isInPlace,
                };
                await StoreAsync(Reopening.GrantOf(await parts.Reopen(ask, CancellationToken.None)));
                return;
            }
            catch (EosException failure) when (_isConsumed)
            {
                throw MayPass(failure.Why) ? new EosException(Errno.TryAgain, failure.Message) : failure;
            }
            catch (EosException full) when (full.Why == Errno.NoSpace && MayGoInPlace(goneSince))
            {
                _isInPlace = true;
            }
            catch (EosException failure) when (failure.Why == Errno.NoEntry)
            {
                if (tries >= TriesOfMissing)
                    throw new EosException(Errno.Stale, failure.Message);
            }
            catch (EosException failure) when (MayPass(failure.Why))
            {
                var hasMet = failure.Why is Errno.Busy or Errno.Stale;
                turn = hasMet ? clock.Now - tried : TimeSpan.Zero;
                if (tries >= LeastTries && clock.Now - began > (hasMet ? TurnTimeout : 1) * parts.Timeout)
                    throw new EosException(Errno.TryAgain, failure.Message);
            }
            await parts.Pause(PauseAfter(tries, turn));
        }
    }

    /// <summary>One try, by a capability of the gateway's.</summary>
    public async Task StoreAsync(ChainGrant to)
    {
        var file = to.Capability.File;
        var isWhole = to.Capability.Updates is null;
        if (isWhole)
            draft.Rebase(draft.Basis with { File = file }); // the next try looks whether this one has counted
        var damage = default(DiskFault);
        try
        {
            var size = isWhole && !_isInPlace ? (ulong?)draft.Length : null;
            var stored = await parts.Server.Peers.StoreAsync(to, size, SendAsync, Modified, CancellationToken.None);
            draft.Restart(new DraftBasis(file, (long)stored.Size, IsStored: true));
        }
        catch (PeerFault fault)
        {
            throw damage is null ? new EosException(WhyOf(fault), fault.Message) : damage;
        }

        async Task SendAsync(Stream into, CancellationToken cancel)
        {
            var buffer = ArrayPool<byte>.Shared.Rent(DraftLog.LargestBody);
            try
            {
                await (isWhole ? SendWholeAsync(into, buffer, cancel) : SendChangesAsync(into, buffer, cancel));
            }
            catch (DiskFault fault)
            {
                damage = fault;
                throw;
            }
            finally
            {
                ArrayPool<byte>.Shared.Return(buffer);
            }
        }
    }

    /// <summary>Nobody would hear of a failure if the client is gone: its draft waits for room instead.</summary>
    private bool MayGoInPlace(Instant? goneSince) =>
        !_isInPlace && !draft.Basis.IsStored && goneSince is null && IsShortOfRoom;

    /// <summary>
    /// Only the gateway says that a file is gone or closed to its holder. A server may lack what another writer has
    /// changed, or have the port that another one had.
    /// </summary>
    private static Errno WhyOf(PeerFault fault) =>
        fault.Why switch
        {
            Errno.NoEntry or Errno.Exists => Errno.Stale, // the gateway is asked which it is
            Errno.AccessDenied or Errno.NotPermitted or Errno.KeyExpired or Errno.NoDevice => Errno.TryAgain,
            Errno.ReadOnly => Errno.TryAgain, // the gateway chooses other filesystems
            var why => why,
        };

    private static bool MayPass(Errno why) =>
        why
            is Errno.Busy
                or Errno.Stale
                or Errno.TryAgain
                or Errno.InputOutput
                or Errno.TimedOut
                or Errno.Communication
                or Errno.NoNetwork
                or Errno.NetworkUnreachable;

    /// <summary>Writers that have met wait for different times, long enough for one of them to finish.</summary>
    private TimeSpan PauseAfter(int tries, TimeSpan took)
    {
        var max = TimeSpan.FromTicks(Math.Min(FirstPause.Ticks << Math.Min(tries, 10), LongestPause.Ticks)) + took;
        return max * (0.5 + ((uint)HashCode.Combine(opened.Open, tries) % 100 / 100.0));
    }

    private async Task SendChangesAsync(Stream to, byte[] buffer, CancellationToken cancel)
    {
        if (draft.Cut is { } cut)
            await UpdateFrames.WriteLengthAsync(to, cut, cancel);
        foreach (var extent in draft.Extents)
            await UpdateFrames.WriteAsync(to, extent.Start, draft.Read(extent, buffer), cancel);
        if (draft.Cut is not null)
            await UpdateFrames.WriteLengthAsync(to, draft.Length, cancel);
    }

    private async Task SendWholeAsync(Stream to, byte[] buffer, CancellationToken cancel)
    {
        var sent = 0L;
        var consume = (_isConsumed = _isInPlace) ? draft.Space.Consume(draft.Extents) : null;
        foreach (var extent in draft.Extents)
        {
            await SendZerosAsync(to, buffer, extent.Start - sent, cancel);
            var bytes = draft.Read(extent, buffer);
            consume?.Invoke(extent);
            await to.WriteAsync(bytes, cancel);
            sent = extent.End;
        }
        await SendZerosAsync(to, buffer, draft.Length - sent, cancel);
    }

    private static async Task SendZerosAsync(Stream to, byte[] buffer, long count, CancellationToken cancel)
    {
        Array.Clear(buffer, 0, (int)Math.Min(count, buffer.Length));
        for (; count > 0; count -= buffer.Length)
            await to.WriteAsync(buffer.AsMemory(0, (int)Math.Min(count, buffer.Length)), cancel);
    }
}
