using Eos.Cli.Copying;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Cli;

public sealed class CopyPlanTests : IDisposable
{
    private readonly TemporaryFolder _local = new();
    private readonly FakeGateway _gateway = new FakeGateway()
        .Directory("/eos/dev/src")
        .Directory("/eos/dev/src/sub")
        .File("/eos/dev/src/a", 1)
        .File("/eos/dev/src/sub/b", 2)
        .File("/eos/dev/file", 3);

    public void Dispose() => _local.Dispose();

    private Task<CopyPlan> Plan(bool recursive, params string[] places)
    {
        var all = places.Select(TransferPath.Parse).ToList();
        return new CopyPlanner(new EosClient(_gateway, GatewayProtocol.Claim.Nobody), recursive).PlanAsync(
            all[..^1],
            all[^1],
            CancellationToken.None
        );
    }

    private static string[] Moves(CopyPlan plan) => [.. plan.Files.Select(f => $"{f.From} -> {f.To}")];

    [Fact]
    public async Task A_file_is_copied_into_a_target_directory_or_to_the_target_name()
    {
        var file = _local.Of("x");
        await File.WriteAllTextAsync(file, "12345");
        Assert.Equal([$"{file} -> /eos/dev/x"], Moves(await Plan(false, file, "/eos/dev")));
        Assert.Equal([$"{file} -> /eos/dev/y"], Moves(await Plan(false, file, "/eos/dev/y")));
        Assert.Equal(5, (await Plan(false, file, "/eos/dev/y")).Bytes);
        Assert.Null((await Plan(false, "-", "/eos/dev/y")).Bytes);
    }

    [Theory]
    [InlineData("/eos/dev/src", "dst", "dst", "src/a", "src/sub/b")]
    [InlineData("/eos/dev/src/", "dst", "dst", "a", "sub/b")]
    public async Task A_trailing_slash_on_a_source_directory_copies_only_its_contents(
        string source,
        string made,
        string target,
        params string[] names
    )
    {
        Directory.CreateDirectory(_local.Of(made));
        var plan = await Plan(true, source, _local.Of(target));
        Assert.Equal(names.Select(n => _local.Of($"{target}/{n}")), plan.Files.Select(f => f.To.Path));
        Assert.Equal("00000001", plan.Files[0].Expected!.Hex);
    }

    [Fact]
    public async Task A_second_source_with_the_same_name_is_skipped_with_an_error()
    {
        var local = _local.Of("file");
        await File.WriteAllTextAsync(local, "12345");

        var plan = await Plan(false, local, local, "/eos/dev/file", "/eos/dev/src");

        Assert.Equal([$"{local} -> /eos/dev/src/file"], Moves(plan));
        Assert.Equal(Errno.Exists, Assert.Single(plan.Skipped).Why);
    }

    [Fact]
    public async Task A_missing_target_becomes_the_copy_of_the_directory()
    {
        var plan = await Plan(true, "/eos/dev/src", _local.Of("new"));
        Assert.Equal([_local.Of("new"), _local.Of("new/sub")], plan.Directories.Select(d => d.Path));
        Assert.Equal(_local.Of("new/sub/b"), plan.Files[1].To.Path);
    }

    [Fact]
    public async Task Links_to_files_are_followed_and_links_to_directories_are_not()
    {
        var tree = Directory.CreateDirectory(_local.Of("tree")).FullName;
        await File.WriteAllTextAsync(Path.Combine(tree, "real"), "four");
        File.CreateSymbolicLink(Path.Combine(tree, "link"), "real");
        File.CreateSymbolicLink(Path.Combine(tree, "broken"), "nowhere");
        Directory.CreateSymbolicLink(Path.Combine(tree, "loop"), tree);
        var plan = await Plan(true, tree, "/eos/dev/t");
        Assert.Equal(["/eos/dev/t/link", "/eos/dev/t/real"], plan.Files.Select(f => f.To.Path));
        Assert.Equal(8, plan.Bytes);
        Assert.Equal([Errno.NoEntry, Errno.IsADirectory], plan.Skipped.Select(s => s.Why));
    }

    [Theory]
    [InlineData(Errno.IsADirectory, "/eos/dev/src", "x")]
    [InlineData(Errno.NoEntry, "/eos/dev/none", "x")]
    [InlineData(Errno.NoEntry, "no-such-local-file", "/eos/dev/x")]
    [InlineData(Errno.Invalid, "a", "b")]
    [InlineData(Errno.IsADirectory, "-", "/eos/dev")]
    [InlineData(Errno.NotADirectory, "/eos/dev/file", "/eos/dev/src/a", "/eos/dev/file")]
    public async Task Invalid_copies_are_rejected_before_anything_is_changed(Errno why, params string[] places)
    {
        Assert.Equal(why, (await Assert.ThrowsAsync<EosException>(() => Plan(false, places))).Why);
        Assert.DoesNotContain(_gateway.Requests, r => r is not GatewayProtocol.ILook);
    }

    [Fact]
    public async Task A_source_is_expanded_as_a_pattern_only_if_no_entry_has_that_name()
    {
        _gateway.File("/eos/dev/src/a[1]", 1).File("/eos/dev/src/a1", 1).File("/eos/dev/src/ab", 1);
        await File.WriteAllTextAsync(_local.Of("l1"), "");
        await File.WriteAllTextAsync(_local.Of("l2"), "");
        Assert.Equal(["/eos/dev/src/a[1]"], await Expand("/eos/dev/src/a[1]"));
        Assert.Equal(
            ["/eos/dev/src/a", "/eos/dev/src/a1", "/eos/dev/src/a[1]", "/eos/dev/src/ab", "/eos/dev/file"],
            await Expand("/eos/dev/src/a*", "/eos/dev/file")
        );
        Assert.Equal([_local.Of("l1"), _local.Of("l2")], await Expand(_local.Of("l?")));
        Assert.Equal(Errno.NoEntry, (await Assert.ThrowsAsync<EosException>(() => Expand(_local.Of("m*")))).Why);
        Assert.Equal(Errno.NoEntry, (await Assert.ThrowsAsync<EosException>(() => Expand("/eos/dev/none*"))).Why);
        Assert.Equal(Errno.Invalid, (await Assert.ThrowsAsync<EosException>(() => Expand("/eos/*/file"))).Why);

        async Task<IEnumerable<string>> Expand(params string[] typed) =>
            (
                await SourceExpander.ExpandAsync(
                    new EosClient(_gateway, GatewayProtocol.Claim.Nobody),
                    typed.Select(TransferPath.Parse),
                    CancellationToken.None
                )
            ).Select(p => p.Path);
    }

    [Theory]
    [InlineData("as3:bucket/x")]
    [InlineData("https://host/x")]
    [InlineData("gsiftp://host/x")]
    public void Urls_that_need_external_programs_are_rejected(string typed) =>
        Assert.Equal(Errno.NotSupported, Assert.Throws<EosException>(() => TransferPath.Parse(typed)).Why);

    [Theory]
    [InlineData(100_000_000, 4, 4)]
    [InlineData(9_000_000, 4, 2)]
    [InlineData(100, 4, 1)]
    [InlineData(0, 4, 1)]
    public void A_download_is_split_only_into_large_parts_and_only_with_known_size_and_checksum(
        long size,
        int wanted,
        int parts
    )
    {
        var place = TransferPath.Parse("/eos/dev/f");
        Assert.Equal(
            parts,
            ParallelDownload.PartCount(
                new FileCopy(place, place, size, new Checksum(ChecksumType.Adler32, "00000001"), null),
                wanted
            )
        );
        Assert.Equal(1, ParallelDownload.PartCount(new FileCopy(place, place, size, Checksum.None, null), wanted));
        Assert.Equal(
            1,
            ParallelDownload.PartCount(
                new FileCopy(place, place, null, new Checksum(ChecksumType.Adler32, "00000001"), null),
                wanted
            )
        );
    }

    [Fact]
    public async Task A_shared_pacer_limits_the_combined_rate()
    {
        var clock = new InstantTimers();
        var pacer = new Pacer(1000, TimeSpan.Zero, clock);
        await pacer.WentAsync(500, CancellationToken.None);
        await pacer.WentAsync(500, CancellationToken.None);
        await pacer.WentAsync(1000, CancellationToken.None);
        Assert.Equal([0.5, 1.0, 2.0], clock.Waited.Select(w => Math.Round(w.TotalSeconds, 2)));
        clock.Now = TimeSpan.FromSeconds(10);
        await pacer.WentAsync(100, CancellationToken.None);
        Assert.Equal(0.1, clock.Waited[^1].TotalSeconds, 2);
    }

    /// <summary>A manual clock whose timers fire immediately.</summary>
    private sealed class InstantTimers : TimeProvider
    {
        public List<TimeSpan> Waited { get; } = [];
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Waited.Add(dueTime);
            return System.CreateTimer(callback, state, TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        }
    }
}
