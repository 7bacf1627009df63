using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

public enum WritePattern
{
    Appends,
    Overwrites,

    /// <summary>Truncations, extensions by whole blocks, and writes at any offset.</summary>
    Resizes,
}

/// <summary>Updates one file at regular intervals, and repeats an update until it is acknowledged.</summary>
internal sealed class SteadyWriter(SimServers world, FileModel model, string path, WritePattern pattern)
{
    /// <summary>The length of the file's beginning that no update touches, so that damage there stays.</summary>
    public const int UntouchedBytes = 2 * Block;

    private const int Block = BlockTable.UsualBlockSize;
    private const int MaxUpdates = 400;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);
    private static readonly byte[] Noise = HttpFiles.Bytes(2, 10_000);

    /// <summary>The number of acknowledged updates.</summary>
    public int Updates { get; private set; }

    /// <summary>The bytes by which the acknowledged updates have changed or extended the file.</summary>
    public long Written { get; private set; }

    /// <summary>The longest time until an update was acknowledged.</summary>
    public TimeSpan MaxStall { get; private set; }

    /// <summary>Called after each attempt.</summary>
    public Action Attempted { get; set; } = () => { };

    private int Length => model.Files[path].Bytes.Length;

    public async Task CreateAsync(byte[] bytes)
    {
        var to = Assert.IsType<Redirect>(world.Ask(h => new OpenWrite(h, path, null, true, null)));
        await SendAsync(to, new FileChange(0, bytes), body => body.WriteAsync(bytes));
    }

    /// <summary>Writes until the condition holds, which also ends the attempts of an update.</summary>
    public async Task WriteUntilAsync(Func<bool> isDone, TimeSpan interval)
    {
        while (!isDone())
        {
            Assert.True(Updates < MaxUpdates, "the writer goes on without end");
            await UpdateAsync(NextChange(), isDone);
            await world.Loop.PauseAsync(interval);
        }
    }

    public async Task WriteAsync(int updates)
    {
        for (var i = 0; i < updates; i++)
            await UpdateAsync(NextChange());
    }

    /// <remarks>A change names its offset, so it is safe to repeat after an unknown outcome.</remarks>
    public async Task UpdateAsync(FileChange change, Func<bool>? givesUp = null)
    {
        var began = world.Eos.Now;
        var before = Length;
        var faults = new UpdateFaults();
        while (await TryAsync(change, faults) is { } error)
        {
            Attempted();
            if (givesUp?.Invoke() == true)
                return;
            Assert.True(world.Eos.Now - began < Timeout, $"an update fails: {error}");
            await world.Loop.PauseAsync(RetryDelay);
        }

        Attempted();
        Assert.True(
            change.Bytes is null || model.Files[path].Bytes.AsSpan(change.At).StartsWith(change.Bytes.Value.Span)
        );
        Assert.True(change.Bytes is not null || Length == change.At);
        Updates++;
        Written += Math.Max(change.Bytes?.Length ?? 0, Length - before);
        MaxStall = TimeSpan.FromTicks(Math.Max(MaxStall.Ticks, (world.Eos.Now - began).Ticks));
    }

    private FileChange NextChange()
    {
        var chances = world.Chances;
        var bytes = Noise.AsMemory(chances.Below(Noise.Length / 2), 1 + chances.Below(Noise.Length / 2));
        var anywhere = UntouchedBytes + chances.Below(3 * Block);
        return pattern switch
        {
            WritePattern.Appends => new(Length, bytes),
            WritePattern.Overwrites => new(UntouchedBytes + chances.Below(Length - UntouchedBytes), bytes),
            _ when chances.Chance(0.5) => new(anywhere, bytes),
            _ => new(chances.Pick([anywhere, anywhere / Block * Block]), null),
        };
    }

    /// <returns>The error, or null if the update was acknowledged.</returns>
    private async Task<string?> TryAsync(FileChange change, UpdateFaults faults)
    {
        var answer = world.Ask(h => new OpenUpdate(h, path) { Avoided = faults.Avoided });
        if (answer is Refused refused)
            faults.StopAvoidingAfter(refused.Refusal.ToException());
        if (answer is not Redirect to)
            return $"{answer}";

        try
        {
            await SendAsync(to, change, body =>
                change.Bytes is { } bytes
                    ? UpdateFrames.WriteAsync(body, change.At, bytes, default)
                    : UpdateFrames.WriteLengthAsync(body, change.At, default)
            );
            return null;
        }
        catch (PeerFault fault)
        {
            world.Note($"the writer {change}: {fault.Why} at {fault.Fs}, {fault.Message}");
            faults.Add(fault.Fs, fault.Why, world.Eos.Now);
            return fault.Message;
        }
    }

    private async Task SendAsync(Redirect to, FileChange change, Func<Stream, ValueTask> write)
    {
        var writer = new ModelWriter("the writer") { Changes = { change } };
        model.Expect(to.Open, writer);
        using var peers = new SimPeers(world, () => false);
        var head = DraftReopenRequest.GrantOf(to.Capability);
        await peers.StoreAsync(head, null, (body, _) => write(body).AsTask(), world.Eos.Now, default);
        Assert.True(writer.Stored == 1, "the writer is told of a commit that is none");
    }
}
