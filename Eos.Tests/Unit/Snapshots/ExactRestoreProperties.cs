using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Snapshots;

/// <summary>Damages a random home, and restores it with interruptions while the damage goes on.</summary>
public class ExactRestoreProperties
{
    private const string Home = $"{Homes}/ann",
        Other = $"{Homes}/bob";

    private LabInMemory _lab = null!;
    private SnapshotsInMemory _tree = null!;
    private RestoreInMemory _restore = null!;
    private Random _random = null!;
    private ulong _size;

    private NamespaceInMemory Eos => _lab.Eos;

    [Theory]
    [InlineData(Root)]
    [InlineData(Ann)]
    public Task A_repeated_restore_gives_back_the_tree_loses_nothing_newer_and_stays_inside_its_path(uint uid) =>
        Seeds.ForAllAsync(20, async seed =>
        {
            Begin(seed);
            Change(uid, 60);
            var (before, other) = (_restore.Describe(Home), _restore.Describe(Other));
            _tree.Create("s");
            Change(uid, 40);

            var damaged = _restore.Describe(Home);
            await _restore.ExactAsync(uid, Home, isDryRun: true);
            Assert.Equal(damaged, _restore.Describe(Home));

            var hasWriters = seed % 2 == 0;
            for (var run = 0; run < 4; run++)
                await InterruptAsync(uid, hasWriters);
            _restore.BeforeRequest = _ => null;
            var output = await _restore.ExactAsync(uid, Home);

            var after = _restore.Describe(Home);
            var differences = string.Join('\n', [.. before.Except(after), "but is", .. after.Except(before)]);
            Assert.True(output.Contains("success:") && before.SequenceEqual(after), $"{output}\n{differences}");
            Assert.Equal(other, _restore.Describe(Other));
            Assert.Equal($"success: {Home}: 0 entries restored, 0 removed\n", await _restore.ExactAsync(uid, Home));
            if (!hasWriters)
                Assert.Empty(
                    SizesIn(damaged).Except(SizesIn([.. after, .. _restore.Describe("/eos/dev/proc/recycle")]))
                );
        });

    private static IEnumerable<string> SizesIn(List<string> lines) =>
        Regex.Matches(string.Join('\n', lines), @"size=\d+").Select(match => match.Value);

    private void Begin(int seed)
    {
        (_random, _lab, _size) = (new(seed), new(), 0);
        _tree = new SnapshotsInMemory(Eos, "/eos/dev").Enable();
        Eos.HasRoster = false;
        _restore = new(_tree);
        _lab.Mkdir(Bob, $"{Other}/a");
        _lab.Put(Bob, $"{Other}/b");
        _lab.Put(Bob, $"{Other}/c");
        _lab.Remove(Bob, $"{Other}/c");
    }

    private async Task InterruptAsync(uint uid, bool hasWriters)
    {
        var steps = _random.Next(12);
        _restore.BeforeRequest = request =>
        {
            if (hasWriters && _random.Next(4) == 0)
                Change(Ann, 1);
            return request is not Administer { Verb: "compare" or "history" } && steps-- <= 0 ? _random.Next(25) : null;
        };
        await _restore.ExactAsync(uid, Home);
        Eos.Heal();
        Eos.AddFilesystem(1);
    }

    /// <summary>Chooses a name in an existing directory of the home, without passing a symbolic link.</summary>
    private (string Path, Entry? Entry) Choose()
    {
        for (var path = Home; ; )
        {
            path += $"/{"abcde"[_random.Next(5)]}";
            var entry = (Eos.Do(head => new MountProtocol.Look(head, path, default)) as Status)?.Entry;
            if (entry?.Kind != EntryKind.Directory || _random.Next(4) == 0)
                return (path, entry);
        }
    }

    private void Change(uint uid, int count)
    {
        for (var step = 0; step < count; step++)
        {
            Eos.Now += TimeSpan.FromMilliseconds(10);
            Eos.ClearPathCache();
            var (path, entry) = Choose();
            var request = ChooseChange(Eos.HeadOfAnother(uid), path, entry);
            if (Eos.Do(request) is not Redirect opened)
                continue;
            if (request is OpenUpdate)
                _tree.CommitUpdate(opened, ++_size);
            else
                Eos.Commit(opened, _size);
        }
    }

    private IRequest ChooseChange(Head head, string path, Entry? entry)
    {
        var isRoot = head.Claim.Uid == Root;
        var ownerReads = isRoot ? 0u : 0x140;
        return (entry?.Kind, _random.Next(12)) switch
        {
            (null, < 5) => new MakeDirectory(head, path, false, null),
            (null, 5) => new MakeLink(head, path, _random.Next(2) == 0 ? Other : $"{Other}/b", false),
            (null, _) or (EntryKind.File, 0) => new OpenWrite(head, path, ++_size, true, null),
            (EntryKind.File, 1) => new OpenUpdate(head, path),
            (EntryKind.File, < 5) => new MountProtocol.MakeHardLink(head, path, Choose().Path),
            (_, 5) => new RemoveTree(head, path),
            (_, 6 or 0) or (EntryKind.Link, _) => new Rename(head, path, Choose().Path, true) { IsExact = true },
            (_, 7) when isRoot => new ChangeOwner(head, path, _random.Next(2) == 0 ? "ann" : "cem", "lab", false),
            (_, 8) when isRoot => SetAttribute(EntryAcl.SysKey, $"u:{Bob + _random.Next(2)}:rx"),
            (_, 1) when isRoot => Request(head, $"quota set {Home} --g=99 --v={_random.Next(1, 9)}G"),
            (_, 9) => SetAttribute($"user.key{_random.Next(2)}", $"{_random.Next(3)}"),
            (_, 10) => SetAttribute(PosixAcl.AccessKey, $"u::rwx,u:{Bob + _random.Next(2)}:r-x,g::---,m::r-x,o::---"),
            _ => new ChangeMode(head, path, (uint)_random.Next(0x200) | ownerReads),
        };

        ChangeAttributes SetAttribute(string key, string value) =>
            new(head, path, NoOptions.Add(key, value), "", false);
    }
}
