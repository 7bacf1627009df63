using System.Text.RegularExpressions;
using Eos.Cli.Copying;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Snapshots;

/// <summary>
/// Two users change the same few names in a team, a shared folder of a home, and a folder without a bin, between
/// restores of every kind. Each content has its own size.
/// </summary>
public sealed class UndoProperties
{
    private const RegexOptions Lines = RegexOptions.Multiline;

    private static readonly string[] Tops = [Lab, $"{Homes}/ann/top", "/eos/dev/plain"];
    private static readonly uint[] Users = [Ann, Bob, Cem];

    /// <summary>Everybody who has been able to read a content.</summary>
    private readonly HashSet<(ulong Size, uint Reader)> _seen = [];

    private LabInMemory _lab = null!;
    private SnapshotsInMemory _tree = null!;
    private RestoreInMemory _restore = null!;
    private Random _random = null!;
    private ulong _size;

    private sealed record Stored(string Path, ulong Size, uint Owner, uint[] Readers);

    private NamespaceInMemory Eos => _lab.Eos;

    [Fact]
    public Task No_restore_takes_a_content_from_its_owner_or_gives_access_unannounced() =>
        Seeds.ForAllAsync(10, async seed =>
        {
            Begin(seed);
            Change(25);
            _tree.Create("s");
            for (var round = 0; round < 6; round++)
            {
                Change(8);
                var closed = CloseChangedFile();
                var before = ReadFiles();
                var seen = _seen.ToHashSet();
                var (output, isExact) = await RestoreAsync(closed);
                Eos.Now += TimeSpan.FromSeconds(2);
                var after = ReadFiles();

                foreach (var file in before.Where(file => file.Readers.Contains(file.Owner)))
                    Assert.True(IsAvailable(file, after), $"{file} is lost by:\n{output}");
                foreach (var file in after.Where(_ => !Regex.IsMatch(output, "^widen |new readers|be read by", Lines)))
                    Assert.True(
                        file.Readers.All(uid => uid == file.Owner || seen.Contains((file.Size, uid))),
                        $"{file} is shown to a new reader by:\n{output}"
                    );
                foreach (var (file, old) in PairByName(before, after))
                {
                    var isAnnounced = isExact && Regex.IsMatch(output, "^widen ", Lines);
                    var isOtherFile = output.Contains("backup-path=") || output.Contains($"{file.Path[..^2]} is kept");
                    // A copy beside the file returns to its own owner.
                    var gained = file
                        .Readers.Except(old.Readers)
                        .Where(uid => file.Path == old.Path || uid != file.Owner);
                    Assert.True(
                        isAnnounced || isOtherFile || !gained.Any(),
                        $"{file} has the new readers {string.Join(", ", gained)} after:\n{output}"
                    );
                }
            }
        });

    /// <summary>Pairs each file with the one that had its name, or beside which it has just been restored.</summary>
    private static IEnumerable<(Stored File, Stored Old)> PairByName(List<Stored> before, List<Stored> after) =>
        from file in after
        let isNew = !before.Exists(one => one.Path == file.Path)
        let name = isNew ? Regex.Replace(file.Path, @" \(restored( \d+)?\)$", "") : file.Path
        join old in before on name equals old.Path
        select (file, old);

    private void Begin(int seed)
    {
        (_random, _lab, _size) = (new(seed), new(), 0);
        _seen.Clear();
        _tree = new SnapshotsInMemory(Eos, "/eos/dev").Enable();
        Eos.HasRoster = false;
        _restore = new(_tree);
        _lab.Mkdir(Ann, Tops[1]);
        _lab.Run(Ann, $"share add {Tops[1]} --with=bob --write");
        _lab.Mkdir(Ann, Tops[2], "777");
    }

    private T Pick<T>(params T[] items) => items[_random.Next(items.Length)];

    private string PickPath() => Pick(Tops) + Pick("/a", "/b", "/d", "/d/a");

    private void Change(int count)
    {
        for (var step = 0; step < count; step++)
        {
            Eos.Now += TimeSpan.FromSeconds(1);
            Eos.ClearPathCache();
            var (head, path) = (Eos.HeadOfAnother(Pick(Ann, Bob)), PickPath());
            IRequest request = _random.Next(10) switch
            {
                < 5 when path.EndsWith('d') => new MakeDirectory(head, path, false, null),
                < 5 => new OpenWrite(head, path, ++_size, true, null),
                5 or 6 => new RemoveTree(head, path),
                7 => Request(head, $"share {Pick("close", "open")} {path}"),
                8 => Request(head, $"share add {path} --with=cem"),
                _ => new Rename(head, path, PickPath(), false) { IsExact = true },
            };
            if (Eos.Do(request) is Redirect opened)
                Eos.Commit(opened, _size);
            ReadFiles();
        }

        Eos.Now += TimeSpan.FromSeconds(2);
        Eos.AddFilesystem(1);
    }

    /// <summary>Overwrites a file and makes it private, so that its old contents have more readers.</summary>
    private string CloseChangedFile()
    {
        if (ReadFiles().FindAll(file => !file.Path.Contains(' ')) is not [_, ..] files)
            return PickPath();

        var (path, _, owner, _) = Pick([.. files]);
        _lab.Try(owner, $"recycle keep {path}");
        if (Eos.Do(new OpenWrite(Eos.HeadOfAnother(owner), path, ++_size, true, null)) is Redirect opened)
            Eos.Commit(opened, _size);
        ReadFiles();
        _lab.Try(owner, $"share close {path}");
        Eos.Now += TimeSpan.FromSeconds(2);
        return path;
    }

    private async Task<(string Output, bool IsExact)> RestoreAsync(string closed)
    {
        var (uid, path) = (Pick(Root, Ann, Bob), Pick(closed, PickPath(), Pick(Tops)));
        switch (_random.Next(5))
        {
            case 0:
                return (await _restore.ExactAsync(uid, path), true);
            case 1:
                return (await _restore.ForceAsync(uid, path), false);
            case 2:
                return (await _restore.DefaultAsync(uid, path, new RestoreOptions { KeepsBoth = true }), false);
        }

        var items = _lab.Run(Root, "recycle ls --all").Records;
        var keys = items
            .Where(item => path != closed || item["restore-path"] == path)
            .Select(item => item["restore-key"]);
        var command = $"restore {Pick([.. keys, "1"])} --parents --{Pick("replace", "keep-both", "force")}";
        return ($"{command}\n{Run($"preview {command}")}\n{Run($"recycle {command}")}", false);

        string Run(string line) =>
            _lab.Try(uid, line) is var answer && answer is Report report
                ? string.Join('\n', report.Lines)
                : $"{answer}";
    }

    /// <summary>
    /// Checks that the owner can read a content, or finds it in the bin. A whole folder is there for its own owner.
    /// </summary>
    private bool IsAvailable(Stored file, List<Stored> after)
    {
        if (after.Exists(one => one.Size == file.Size && one.Readers.Contains(file.Owner)))
            return true;

        var listed = Users.SelectMany(uid =>
            _lab.Run(uid, "recycle ls").Records.Where(item => uid == file.Owner || item["type"] != "file")
        );
        var lines = _restore.Describe("/eos/dev/proc/recycle").Where(line => line.Contains($" size={file.Size} "));
        return listed.Any(item => lines.Any(line => line.Contains(item["restore-key"]!.Split(':')[1])));
    }

    /// <summary>Returns all files, and records their readers.</summary>
    private List<Stored> ReadFiles()
    {
        var files = ListFiles();
        _seen.UnionWith(files.SelectMany(file => file.Readers.Select(uid => (file.Size, uid))));
        return files;
    }

    private List<Stored> ListFiles() =>
        [
            .. from line in Tops.SelectMany(_restore.Describe).ToList()
            let found = Regex.Match(line, @"^(.*) size=(\d+) ")
            where found.Success
            let path = found.Groups[1].Value
            select new Stored(
                path,
                ulong.Parse(found.Groups[2].Value),
                _lab.OwnerOf(path).Uid,
                [.. Users.Where(uid => _lab.Reads(uid, path))]
            ),
        ];
}
