using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>A simulated client with one open file, on the server to which the gateway redirected it.</summary>
internal abstract class SimClient(OpenFilesRun simulation, Redirect redirect, string name)
{
    /// <summary>Whether the client no longer has the file open.</summary>
    public bool IsOver { get; protected set; }

    protected OpenFilesRun Simulation => simulation;

    protected string Text => redirect.Capability;

    protected Capability Capability { get; } = SignedCapability.Peek(redirect.Capability)!;

    protected SimNode Node => simulation.World[Capability.Places[0].Fs];

    protected SimProcess Process { get; set; } = simulation.World[redirect.Locations[0]].Process;

    public abstract Task OpenAsync();

    /// <summary>Performs one random operation.</summary>
    public abstract Task StepAsync();

    /// <summary>Closes the file or disconnects.</summary>
    public abstract Task EndAsync();

    public override string ToString() => name;

    protected void Note(string deed, TransferRefusal? refusal) =>
        simulation.World.Note($"{name} {deed}{(refusal is null ? "" : $": {refusal.Why}, {refusal.Text}")}");

    /// <summary>Reads from an offset to the end of the file, in pieces of random size.</summary>
    protected async Task<TransferOutcome<byte[]>> ReadAsync(
        Func<Memory<byte>, long, CancellationToken, Task<TransferOutcome<int>>> read,
        int from,
        int length
    )
    {
        var all = new byte[length - from + 1];
        for (var done = 0; ; )
        {
            var max = simulation.Chances.Chance(0.5) ? all.Length : 1 + simulation.Chances.Below(all.Length);
            var (count, refusal) = await read(
                all.AsMemory(done, Math.Min(max, all.Length - done)),
                from + done,
                default
            );
            if (refusal is not null || count == 0)
                return new TransferOutcome<byte[]>(all[..done], refusal);
            done += count;
        }
    }
}

/// <summary>Reads one version of a file over many steps. It must get that version's bytes or an error.</summary>
internal sealed class ReadingClient(OpenFilesRun simulation, Redirect redirect, string name)
    : SimClient(simulation, redirect, name)
{
    private readonly int _troubles = simulation.FaultCount;
    private readonly bool _wasCalm = simulation.IsFaultFree;
    private FileReader _file = null!;

    public override async Task OpenAsync()
    {
        var admission = Process.Server.Admit(Text, CapabilityOperation.Read, null).Value!;
        var (file, refusal) = await Process.Server.OpenReadAsync(admission, alone: false, default);
        CheckResult($"opens file {Capability.File} at {Node.Id}", refusal);
        _file = file!;
        IsOver = file is null;
    }

    public override async Task StepAsync()
    {
        var expected = Simulation.Model.BytesOf(_file.Record.Open);
        var from = Simulation.Chances.Chance(0.5) ? 0 : Simulation.Chances.Below(expected.Length + 1);
        var (bytes, refusal) = await ReadAsync(_file.ReadAsync, from, expected.Length);
        CheckResult($"reads from {from}", refusal);
        var wanted = expected.AsSpan(from);
        Assert.True(
            refusal is null ? wanted.SequenceEqual(bytes) : wanted.StartsWith(bytes),
            $"{this} has read other bytes than its version has"
        );
        if (refusal is not null || Simulation.Chances.Chance(0.4))
            await EndAsync();
    }

    public override async Task EndAsync()
    {
        IsOver = true;
        await _file.DisposeAsync();
    }

    private void CheckResult(string deed, TransferRefusal? refusal)
    {
        Note(deed, refusal);
        var isCurrent = Simulation.Model.Files.Values.Any(file => file.Version == Capability.Open);
        var isCalm = _wasCalm && _troubles == Simulation.FaultCount;
        Assert.False(refusal is not null && isCurrent && isCalm, $"{this} is refused though nothing fails");
    }
}
