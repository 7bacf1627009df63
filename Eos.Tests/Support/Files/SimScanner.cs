using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Services;
using Eos.Transfers;

namespace Eos.Tests.Support.Files;

/// <summary>Stands in for <see cref="ScanActor"/>: runs the real scanner, without rate limits.</summary>
internal sealed class SimScanner : IScanNames
{
    private const ulong IntervalSeconds = 25;

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(2);

    private readonly SimServers _world;
    private readonly SimFilesystem _fs;
    private readonly Scanner _scanner;
    private readonly OpSource _ops;

    public SimScanner(SimServers world, SimFilesystem fs)
    {
        _world = world;
        _fs = fs;
        _ops = new OpSource(world.NewSession());
        var judge = new ReplicaRepairer(fs, new SimPeers(world, () => fs.IsDead));
        _scanner = new Scanner(fs, judge, this, world.Eos, Report);
    }

    public void Start() => _world.Loop.After(Tick, () => _world.Loop.Start(StepAsync));

    public async Task<ScanPage> ListAsync(FileId after, int max)
    {
        var rows = _world.ReadRows(NamespaceIndex.Replicas, NamespaceIndex.Key(_fs.Id));
        await CrossAsync();
        var later =
            from row in rows
            let file = NamespaceIndex.FileOf(row.Key.Span)
            where file.Value > after.Value
            select (file, NamespaceIndex.DirectoryOf(row.Value.Span));
        return new([.. later.Take(max)], later.Skip(max).Any());
    }

    public async Task<ImmutableArray<FileRecord>> LookUpAsync(DirectoryId directory, ImmutableArray<FileId> files)
    {
        var found = _world.Eos.Tell(new LookupFiles(directory, _ops.Next(), files)) as FilesFound;
        await CrossAsync();
        return [.. found?.Files.Select(entry => entry.File) ?? []];
    }

    private static ulong ValueOf(string key) => key.EndsWith("rate", StringComparison.Ordinal) ? 0 : IntervalSeconds;

    private async Task CrossAsync()
    {
        await _world.Loop.LagAsync();
        if (_world.Chances.Chance(_world.LossProbability))
            throw new EosException(Errno.TryAgain, "the answer is lost");
    }

    private void Report(FileId file, ReplicaFault fault)
    {
        _world.NoteWork("scan", $"file {file} is {fault} on {_fs.Id}");
        _fs.Handle(new FilesystemProtocol.ScanFound(file, fault));
    }

    private async Task StepAsync()
    {
        if (
            _fs.Handle(new FilesystemProtocol.GetScanConditions()) is FilesystemProtocol.ScanConditions
            {
                Serves: true
            } terms
        )
            await TransferStep.Run(_scanner.StepAsync(ValueOf, terms.RecheckCount, default));
        if (!_fs.IsDead)
            Start();
    }
}
