using Eos.Api;
using Eos.Cli;
using Eos.Cli.Sync;
using Eos.Client;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>Runs random sequences of shares, moves, copies, syncs, deletions and restores.</summary>
public sealed class PrivacyProperties
{
    private const string Home = $"{Homes}/ann",
        Inner = $"{Home}/a/inner";

    private static readonly string[] Shareable = [$"{Home}/a", $"{Home}/b", $"{Lab}/t"],
        Folders = [.. Shareable, Home, Inner];

    [Fact]
    public Task What_is_private_stays_closed_and_no_entry_gets_readers_silently() => Seeds.ForAllAsync(30, async seed =>
        {
            var model = new Model(new(seed));
            for (var step = 0; step < 80; step++)
                await model.StepAsync(step);
        });

    /// <summary>A file, wherever it is.</summary>
    private sealed class Document
    {
        public bool IsPrivate { get; set; }
    }

    /// <summary>A file in a snapshot or in the bin, with the path and the readers that it had.</summary>
    /// <param name="Source">The path in the snapshot, or the restore key.</param>
    private sealed record Kept(string Source, string Path, Document Document, string[] Readers);

    private sealed class Model
    {
        private readonly LabInMemory _lab = new();
        private readonly SortedDictionary<string, Document> _files = new(StringComparer.Ordinal);
        private readonly List<Kept> _inSnapshots = [];
        private readonly List<Kept> _inBin = [];
        private readonly List<string> _links = [];
        private readonly List<string> _log = [];
        private readonly SnapshotsInMemory _tree;
        private readonly Random _random;
        private bool _isInnerPrivate;

        public Model(Random random)
        {
            _random = random;
            _tree = new SnapshotsInMemory(Eos, "/eos/dev").Enable();
            Eos.HasRoster = false;
            foreach (var folder in Folders.Except([Home]))
                _lab.Mkdir(Ann, folder);
        }

        private NamespaceInMemory Eos => _lab.Eos;

        public async Task StepAsync(int step)
        {
            var fresh = $"{Pick(Folders)}/n{step}";
            var path = _files.Count > 0 ? Pick([.. _files.Keys]) : "";
            var choice = step < 6 || path == "" ? 0 : _random.Next(15);
            _log.Add($"{step}: choice {choice}, {path}, {fresh}");
            if (step % 12 == 7)
                TakeSnapshot($"s{step}");
            else if (choice == 14)
                await SyncAsync(_random.Next(4) == 0 ? Inner : path);
            else
                Change(choice, path, fresh);

            Eos.Now += TimeSpan.FromSeconds(2);
            foreach (var (one, document) in _files)
            {
                var isClosed = document.IsPrivate || (_isInnerPrivate && RemotePath.Parent(one) == Inner);
                Require(!isClosed || ReadersOf(one).Length == 0, $"{one} is private, but can be read");
            }
        }

        private void Change(int choice, string path, string fresh)
        {
            switch (choice)
            {
                case 0:
                    _lab.Put(Ann, fresh);
                    _files[fresh] = new();
                    break;
                case 1 or 2 or 3:
                    _lab.Run(Ann, $"share {(choice == 3 ? "open" : "close")} {path}");
                    _files[path].IsPrivate = choice != 3;
                    break;
                case 4:
                    _isInnerPrivate = !_isInnerPrivate;
                    _lab.Run(Ann, $"share {(_isInnerPrivate ? "close" : "open")} {Inner}");
                    break;
                case 5 when _random.Next(2) == 0:
                    _lab.Run(Ann, $"share add {Pick(Shareable)} --with=cem");
                    break;
                case 5:
                    var url = _lab.Run(Ann, $"share add {Pick(Shareable)} --link").Records[0]["url"]!;
                    _links.Add(_lab.TokenOfLink(url));
                    break;
                case 6 or 7:
                    Move(path, fresh);
                    break;
                case 8:
                    Upload(fresh, CopyOptions.Source, path);
                    _files[fresh] = new() { IsPrivate = _files[path].IsPrivate };
                    break;
                case 9 or 10:
                    var readers = ReadersOf(path);
                    _inBin.Add(new(_lab.Remove(Ann, path), path, _files[path], readers));
                    _files.Remove(path);
                    break;
                case 11 when _inBin.FindAll(one => !_files.ContainsKey(one.Path)) is [_, ..] restorable:
                    RestoreFromBin(Pick(restorable));
                    break;
                case 12 or 13 when _inSnapshots.Count > 0:
                    RestoreFromSnapshot(Pick(_inSnapshots));
                    break;
            }
        }

        private void TakeSnapshot(string name)
        {
            _tree.Create(name);
            foreach (var (path, document) in _files)
                _inSnapshots.Add(
                    new(path.Replace("/eos/dev", $"/eos/dev/.snap/{name}"), path, document, ReadersOf(path))
                );
        }

        private void Move(string from, string to)
        {
            var before = ReadersOf(from);
            var answer = Eos.Do(head => new Rename(head, from, to, false) { NewReaders = NewReaderPolicy.Warn }, Ann);
            _files[to] = _files[from];
            _files.Remove(from);
            RequireWarning(to, before, Assert.IsType<Done>(answer).Warning);
        }

        private void RestoreFromBin(Kept kept)
        {
            var warning = _lab.Run(Ann, $"recycle restore {kept.Source}").Warning;
            _inBin.Remove(kept);
            _files[kept.Path] = kept.Document;
            RequireWarning(kept.Path, kept.Readers, warning);
        }

        private void RestoreFromSnapshot(Kept kept)
        {
            _log.Add($"restore {kept.Source}");
            var replaced = _files.GetValueOrDefault(kept.Path);
            string[] allowed = [.. kept.Readers, .. replaced is null ? [] : ReadersOf(kept.Path)];
            Upload(kept.Path, CopyOptions.Restores, kept.Source);
            _files[kept.Path] = new() { IsPrivate = kept.Document.IsPrivate || replaced is { IsPrivate: true } };

            // The new file takes the place of the replaced one, so opening it opens that one's history too.
            replaced?.IsPrivate = false;
            Require(!ReadersOf(kept.Path).Except(allowed).Any(), $"{kept.Path} has new readers");
        }

        /// <summary>Gives an entry the properties that a sync chooses for a source that everybody can read.</summary>
        private async Task SyncAsync(string path)
        {
            var tree = new EosTree(new EosClient(new RestoreInMemory(_tree), Eos.Head(Ann).Claim));
            var folder = RemotePath.Parent(path);
            var above = new EosDirectory(tree, RemotePath.Parent(folder));
            var target = above.OpenFolder((await above.DescribeAsync(RemotePath.Name(folder), default))!);
            var existing = (await target.DescribeAsync(RemotePath.Name(path), default))!;
            var source = existing.WithMode(Modes.Parse(existing.IsDirectory ? "755" : "644"));
            var pair = new SyncPair(
                new(1, OwnerMap.Parse([]), new([])),
                target,
                source,
                target,
                existing,
                existing.Name
            );
            await pair.SetAsync(pair.FindWanted(existing), existing, default);
        }

        private void Upload(string path, string option, string source)
        {
            var options = NoOptions.Add(option, source);
            var opened = Eos.Do(head => new OpenWrite(head, path, 3, true, null) { Options = options }, Ann);
            Eos.Commit(Assert.IsType<Redirect>(opened), 3);
        }

        private string[] ReadersOf(string path)
        {
            Eos.ClearPathCache();
            return
            [
                .. ((uint[])[Bob, Cem]).Where(uid => _lab.Reads(uid, path)).Select(uid => $"{uid}"),
                .. _links.Where(token => Eos.Do(new OpenRead(Bearing(token), path)) is not Refused),
            ];

            Head Bearing(string token) =>
                Eos.Head() with
                {
                    Claim = Claim.Nobody with { Door = "https", Token = token },
                };
        }

        private void RequireWarning(string path, string[] before, string warning) =>
            Require(
                warning.Contains("can now also be read") || !ReadersOf(path).Except(before).Any(),
                $"{path} has new readers, but the warning is '{warning}'"
            );

        private void Require(bool holds, string problem)
        {
            if (!holds)
                Assert.Fail($"{problem} after:\n{string.Join('\n', _log)}");
        }

        private T Pick<T>(IReadOnlyList<T> choices) => choices[_random.Next(choices.Count)];
    }
}
