using System.Buffers;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>Uploads a whole file sequentially. Some uploads declare a wrong size or checksum.</summary>
internal sealed class UploadingClient(OpenFilesRun simulation, Redirect redirect, string name)
    : SimClient(simulation, redirect, name)
{
    private readonly ModelWriter _writer = new(name);
    private readonly bool _lies = simulation.Chances.Chance(0.1);
    private FileWriter _file = null!;

    public override async Task OpenAsync()
    {
        var lie = Simulation.Chances.Chance(0.5)
            ? new UploadChecks(3_000_001, [])
            : new UploadChecks(null, [new Checksum(ChecksumType.Adler32, "ffffffff")]);
        var admission = Process.Server.Admit(Text, CapabilityOperation.Write, null).Value!;
        var (file, refusal) = await Process.Server.OpenWriteAsync(
            admission,
            _lies ? lie : new(null, []),
            null,
            default
        );
        Note($"uploads file {Capability.File} to {string.Join(',', Capability.Locations)}", refusal);
        _file = file!;
        IsOver = file is null;
    }

    public override async Task StepAsync()
    {
        if (Simulation.Chances.Chance(0.4))
        {
            await EndAsync();
            return;
        }
        var change = new FileChange((int)_file.Length, Simulation.SomeBytes());
        var refusal = await _file.WriteAsync(change.At, new ReadOnlySequence<byte>(change.Bytes!.Value), default);
        Note($"{change}", refusal);
        if (refusal is null)
            _writer.Changes.Add(change);
        else
            await LetGoAsync();
    }

    public override async Task EndAsync()
    {
        if (!_lies)
            Simulation.Model.Expect(Capability.Open, _writer);
        var (_, refusal) = await _file.CloseAsync(default);
        Note("closes", refusal);
        Assert.True(refusal is not null || _writer.File is not null, $"{this} is told of a commit that is none");
        await LetGoAsync();
    }

    private async Task LetGoAsync()
    {
        IsOver = true;
        await _file.DisposeAsync();
    }
}

/// <summary>Updates a file in place without a draft. Continues after an error, as careless programs do.</summary>
internal sealed class UpdatingClient(OpenFilesRun simulation, Redirect redirect, string name)
    : SimClient(simulation, redirect, name)
{
    private readonly ModelWriter _writer = new(name);
    private FileUpdater _file = null!;
    private TransferRefusal? _failure;

    public override async Task OpenAsync()
    {
        var admission = Process.Server.Admit(Text, CapabilityOperation.Write, null).Value!;
        var (file, refusal) = await Process.Server.OpenUpdateAsync(admission, null, default);
        Note($"updates file {Capability.File} on {string.Join(',', Capability.Locations)}", refusal);
        _file = file!;
        IsOver = file is null;
    }

    public override Task StepAsync() =>
        Simulation.Chances.Below(100) switch
        {
            < 55 => ChangeAsync(Simulation.SomeChange()),
            < 75 => CommitAsync("syncs", () => _file.SyncAsync(default)),
            < 95 => EndAsync(),
            _ => LetGoAsync(),
        };

    public override async Task EndAsync()
    {
        await CommitAsync("closes", async () => (await _file.CloseAsync(default)).Refusal);
        await LetGoAsync();
    }

    private async Task ChangeAsync(FileChange change)
    {
        var refusal = await (
            change.Bytes is { } bytes
                ? _file.WriteAsync(change.At, new ReadOnlySequence<byte>(bytes), default)
                : _file.SetLengthAsync(change.At, default)
        );
        CheckResult($"{change}", refusal);
        if (refusal is null)
            _writer.Changes.Add(change);
    }

    private async Task CommitAsync(string deed, Func<Task<TransferRefusal?>> commit)
    {
        if (_failure is null)
            Simulation.Model.Expect(_writer.Next ?? Capability.Open, _writer);
        var refusal = await commit();
        CheckResult(deed, refusal);
        if (refusal is not null)
            return;
        Assert.True(_writer.Stored == _writer.Changes.Count, $"{this} is told of a commit that is none");
        _writer.Known = _writer.Stored;
    }

    private void CheckResult(string deed, TransferRefusal? refusal)
    {
        Note(deed, refusal);
        Assert.True(_failure is null || refusal == _failure, $"the failure of {this} is not final");
        _failure ??= refusal;
    }

    private async Task LetGoAsync()
    {
        IsOver = true;
        await _file.DisposeAsync();
    }
}
