using Eos.Api;
using Eos.Cli;
using Eos.Identity;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>Runs random shares, bucket rules, moves, copies, syncs, saves, deletions and restores.</summary>
public sealed class PrivacyProperties
{
    private const string Home = $"{Homes}/ann",
        Inner = $"{Home}/a/inner",
        TeamBucket = $"{Lab}/site",
        OwnBucket = "/eos/dev/s3/own",
        ByOwnBucket = " by her bucket";

    private const uint Nobody = VirtualIdentity.NobodyId;

    private static readonly string[] Shareable = [$"{Home}/a", $"{Home}/b", $"{Lab}/t"],
        Buckets = [TeamBucket, OwnBucket],
        Folders = [.. Shareable, Home, Inner, .. Buckets, $"{TeamBucket}/pub", $"{OwnBucket}/pub"];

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
            Eos.Instance.AllowAnonymous();
            _tree = new SnapshotsInMemory(Eos, "/eos/dev").Enable();
            Eos.HasRoster = false;
            _lab.Run(Root, "space config default space.token.generation=1");
            _lab.Run(Ann, "s3 bucket add site --team=lab");
            _lab.Mkdir(Ann, OwnBucket, "700");
            foreach (var folder in Folders.Except([Home, .. Buckets]))
                _lab.Mkdir(Ann, folder);
            ChangeBucketRules();
        }

        private NamespaceInMemory Eos => _lab.Eos;

        private BucketsInMemory S3 => new(Eos);

        public async Task StepAsync(int step)
        {
            var fresh = $"{Pick(Folders)}/n{step}";
            var path = _files.Count > 0 ? Pick([.. _files.Keys]) : "";
            var choice = step < 6 || path == "" ? 0 : _random.Next(24);
            _log.Add($"{step}: choice {choice}, {path}, {fresh}");
            if (step % 12 == 7)
                TakeSnapshot($"s{step}");
            else if (choice is 12 or 13 or 14 && _inSnapshots.Count > 0)
                await (choice == 14 ? RestoreExactlyAsync(Pick(_inSnapshots)) : RestoreAsync(Pick(_inSnapshots)));
            else if (choice == 15 && BucketOf(path) is null)
                await SyncAsync(path, $"{Home}/source{step}");
            else
                Change(choice, path, fresh);

            Eos.Now += TimeSpan.FromSeconds(2);
            Eos.AddFilesystem(1);
            foreach (var (one, document) in _files)
            {
                var isClosed = document.IsPrivate || (_isInnerPrivate && RemotePath.Parent(one) == Inner);

                // A bucket lends its owner's permissions, so her own bucket can open her private files.
                Require(
                    !isClosed || ReadersOf(one).All(reader => reader.EndsWith(ByOwnBucket, StringComparison.Ordinal)),
                    $"{one} is private, but can be read"
                );
            }

            if (_files.Count > 0)
                RequireTrueMark(Pick([.. _files.Keys]));
        }

        private void Change(int choice, string path, string fresh)
        {
            switch (choice)
            {
                case 0:
                    _lab.Put(Ann, fresh);
                    _files[fresh] = new();
                    break;
                case 1 or 2 or 3 or 16 or 17 when BucketOf(path) == OwnBucket:
                    // The objects of a bucket outside of homes and teams have no permissions of their own.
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
                    var folder = Pick(Shareable);
                    _links.Add(_lab.TokenOfLink(_lab.Run(Ann, $"share add {folder} --link").Records[0]["url"]!));
                    _lab.Put(Ann, $"{folder}/open");
                    Require(_lab.Reads(_links[^1], $"{folder}/open"), "a new link reads nothing");
                    break;
                case 6 or 7 or 19:
                    Move(path, fresh);
                    break;
                case 8 or 20:
                    Copy(path, fresh);
                    _files[fresh] = new() { IsPrivate = _files[path].IsPrivate };
                    break;
                case 9 or 10:
                    var readers = ReadersOf(path);
                    if (_lab.Remove(Ann, path) is { Length: > 0 } key)
                        _inBin.Add(new(key, path, _files[path], readers));
                    _files.Remove(path);
                    break;
                case 11 when _inBin.FindAll(one => !_files.ContainsKey(one.Path)) is [_, ..] restorable:
                    RestoreFromBin(Pick(restorable));
                    break;
                case 16 or 17:
                    SaveFile(path, fresh, isRenamed: choice == 16);
                    break;
                case 18:
                    SaveInner($"{Inner}.sb-{_log.Count}");
                    break;
                case 21 or 22:
                    ChangeBucketRules();
                    break;
                case 23:
                    Move(path, $"{RemotePath.Parent(path)}/pub-{RemotePath.Name(fresh)}");
                    break;
            }
        }

        private void ChangeBucketRules()
        {
            var (bucket, principal) = (Pick(Buckets), Pick(["*", "arn:aws:iam:::user/cem", "arn:aws:iam:::group/lab"]));
            var (keys, grant) = (Pick(["*", "pub*", "pub/*", "none"]), Pick([$"{Cem}:READ", $"{Bob}:READ"]));
            _log.Add($"{bucket}: {principal} gets {keys}, or the grant {grant}");
            Assert.IsType<Done>(
                _random.Next(4) == 0
                    ? S3.Set(Ann, bucket, GrantRules.BucketKey, grant)
                    : S3.Allow(Ann, bucket, principal, keys)
            );
        }

        /// <summary>Compares the mark that the console shows with real reads.</summary>
        private void RequireTrueMark(string path)
        {
            var readers = ReadersOf(path);
            var mark = _lab.Run(Ann, $"permissions who {path} --summary").Lines[0];
            var isPublic = readers.Any(reader => _links.Contains(reader) || reader.Split(' ')[0] == $"{Nobody}");
            var isTrue =
                isPublic ? mark == "public"
                : readers.Length > 0 ? mark == "shared"
                : mark != "public";
            Require(isTrue, $"{path} is marked as {mark}, and has the readers [{string.Join(", ", readers)}]");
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

        private RestoreInMemory RestoreOf(Kept kept)
        {
            _log.Add($"restore {kept.Source}");
            return new(_tree) { Snapshot = kept.Source.Split('/')[4] };
        }

        private async Task RestoreAsync(Kept kept)
        {
            var replaced = _files.GetValueOrDefault(kept.Path);
            string[] allowed = [.. kept.Readers, .. replaced is null ? [] : ReadersOf(kept.Path)];
            var output = await RestoreOf(kept).ForceAsync(Ann, kept.Path);
            _log.Add(output);
            if (output.Contains("0 entries restored, 1 unchanged"))
                return;

            // No mode keeps a file from those whom its owner's bucket admits.
            if (!output.Contains("1 entries restored") && BucketOf(kept.Path) is not null)
                return;

            Require(output.Contains("1 entries restored"), "the restore has failed");
            _files[kept.Path] = new() { IsPrivate = kept.Document.IsPrivate || replaced is { IsPrivate: true } };

            // The new file takes the place of the replaced one, so opening it opens that one's history too.
            replaced?.IsPrivate = false;
            Require(FindGains(kept.Path, allowed).Length == 0, $"{kept.Path} has new readers");
        }

        /// <summary>Confirms every second plan. Only one that says so may open a private file.</summary>
        private async Task RestoreExactlyAsync(Kept kept)
        {
            var replaced = _files.GetValueOrDefault(kept.Path);
            var output = await RestoreOf(kept).ExactAsync(Ann, kept.Path, isConfirmed: _random.Next(2) == 0);
            _log.Add(output);
            if (output.Contains("requires --yes") || output.Contains(": 0 entries restored"))
                return;

            Require(output.Contains(": 1 entries restored"), "the exact restore has failed");
            var staysPrivate = !output.Contains("widen ") && (replaced ?? kept.Document).IsPrivate;
            _files[kept.Path] = new() { IsPrivate = staysPrivate };
            kept.Document.IsPrivate = false;
            replaced?.IsPrivate = false;
        }

        /// <summary>Syncs a file's directory from a source that is open to everybody, as is its newer file.</summary>
        private async Task SyncAsync(string path, string source)
        {
            var (folder, name) = (RemotePath.Parent(path), RemotePath.Name(path));
            _lab.Mkdir(Ann, source, "755");
            _lab.Put(Ann, $"{source}/{name}", "644");
            var output = await SyncInMemory.RunAsync(_tree, Ann, source, folder);
            _log.Add(output);
            Require(output.Contains(path), "the sync has not come to the file");
            Replace(path);
        }

        /// <summary>Saves as Office does by WebDAV, or else deletes the file and uploads it again.</summary>
        private void SaveFile(string path, string temporary, bool isRenamed)
        {
            if (isRenamed)
                ByWebDav(head => new OpenWrite(head, temporary, 3, true, null));
            ByWebDav(head => new RemoveFile(head, path));
            ByWebDav(head =>
                isRenamed ? new Rename(head, temporary, path, false) : new OpenWrite(head, path, 3, true, null)
            );
            Replace(path);
        }

        /// <summary>Saves a directory as macOS does by WebDAV.</summary>
        private void SaveInner(string temporary)
        {
            var paths = _files.Keys.Where(path => RemotePath.Parent(path) == Inner).ToList();
            ByWebDav(head => new MakeDirectory(head, temporary, false, null));
            foreach (var path in paths)
                ByWebDav(head => new OpenWrite(head, $"{temporary}/{RemotePath.Name(path)}", 3, true, null));
            ByWebDav(head => new RemoveTree(head, Inner));
            ByWebDav(head => new Rename(head, temporary, Inner, false));
            foreach (var path in paths)
                Replace(path);
        }

        /// <summary>Records that a new file has taken a path, and with it the history of the earlier one.</summary>
        private void Replace(string path)
        {
            var earlier = _files[path];
            _files[path] = new() { IsPrivate = earlier.IsPrivate };
            earlier.IsPrivate = false;
        }

        private void ByWebDav(Func<Head, IRequest> request)
        {
            var head = Eos.Head(Ann);
            var answer = Eos.Do(request(head with { Claim = head.Claim with { HasNoModes = true } }));
            Require(answer is not (Refused or Unknown), $"a save has failed: {answer}");
            if (answer is Redirect upload)
                Eos.Commit(upload, 3);
        }

        private void Copy(string from, string to)
        {
            var warning = _lab.Run(Ann, $"permissions compare {from} {to}").Lines.FirstOrDefault("");
            var options = NoOptions.Add(CopyOptions.Source, from);
            var opened = Eos.Do(head => new OpenWrite(head, to, 3, true, null) { Options = options }, Ann);
            Eos.Commit(Assert.IsType<Redirect>(opened), 3);
            RequireWarning(to, ReadersOf(from), warning);
        }

        private string[] ReadersOf(string path)
        {
            Eos.ClearPathCache();
            return
            [
                .. ((uint[])[Bob, Cem]).Where(uid => _lab.Reads(uid, path)).Select(uid => $"{uid}"),
                .. _links.Where(token => _lab.Reads(token, path)),
                .. from uid in (uint[])[Bob, Cem, Nobody]
                let bucket = BucketOf(path)
                where bucket is not null && S3.Gets(uid, bucket, path[(bucket.Length + 1)..])
                select bucket == OwnBucket ? $"{uid}{ByOwnBucket}" : $"{uid}",
            ];
        }

        private static string? BucketOf(string path) =>
            Buckets.FirstOrDefault(bucket => path.StartsWith($"{bucket}/", StringComparison.Ordinal));

        /// <summary>Returns the new readers of a file. A file that anybody could read has none.</summary>
        private string[] FindGains(string path, string[] before)
        {
            var earlier = before.Select(reader => reader.Split(' ')[0]).ToList();
            return earlier.Contains($"{Nobody}")
                ? []
                : [.. ReadersOf(path).Select(reader => reader.Split(' ')[0]).Except(earlier)];
        }

        private void RequireWarning(string path, string[] before, string warning)
        {
            var gains = FindGains(path, before);
            var isPublic = ReadersOf(path).Any(reader => reader.Split(' ')[0] == $"{Nobody}");
            Require(
                (gains.Length == 0 || warning.Contains("can now also be read"))
                    && (!gains.Contains($"{Nobody}") || warning.Contains("without a login"))
                    && (isPublic || !warning.Contains("without a login")),
                $"{path} has the new readers [{string.Join(", ", gains)}], but the warning is '{warning}'"
            );
        }

        private void Require(bool holds, string problem)
        {
            if (!holds)
                Assert.Fail($"{problem} after:\n{string.Join('\n', _log)}");
        }

        private T Pick<T>(IReadOnlyList<T> choices) => choices[_random.Next(choices.Count)];
    }
}
