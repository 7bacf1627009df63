using System.Text.Json;

namespace Eos.Tests.Unit.Cli;

/// <summary>Tests the output for files, filesystems, nodes, groups and spaces.</summary>
public partial class CommandLineTests
{
    [Fact]
    public async Task Fileinfo_m_prints_the_same_keys_in_the_same_order_as_EOS()
    {
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line("fileinfo", "/eos/dev/b.txt", "-m"));
        var keys = run
            .Output.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Where(w => w.Contains('='))
            .Select(w => w.Split('=')[0]);
        Assert.Equal(
            [
                "keylength.file",
                "file",
                "size",
                "status",
                "mtime",
                "ctime",
                "btime",
                "atime",
                "clock",
                "mode",
                "uid",
                "gid",
                "fxid",
                "fid",
                "ino",
                "pid",
                "pxid",
                "xstype",
                "xs",
                "etag",
                "detached",
                "layout",
                "nstripes",
                "lid",
                "nrep",
                "cachefsid",
                "xattrn",
                "xattrv",
                "fsid",
            ],
            keys
        );
        Assert.Contains(" xattrn=user.tag xattrv=\"a b\" fsid=1", run.Output);
        Assert.Contains(" mtime=1700000000.123456789 ", run.Output);
    }

    [Fact]
    public async Task Human_readable_fileinfo_ends_with_the_replicas()
    {
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line("file", "info", "/eos/dev/b.txt", "--fullpath"));
        Assert.Contains("XStype: adler    XS: 00000001    ETAGs: ", run.Output);
        Assert.Contains("Layout: replica Stripes: 1 Blocksize: 4k LayoutId: 00100012 Redundancy: d1::t0", run.Output);
        Assert.Contains("/data/fst/1/00000000/00000005", run.Output);
        Assert.EndsWith("*******\n", run.Output);
    }

    [Fact]
    public async Task Fileinfo_j_prints_one_json_object()
    {
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line("-j", "fileinfo", "/eos/dev/b.txt"));
        var file = JsonDocument.Parse(run.Output).RootElement;
        Assert.Equal("b.txt", file.GetProperty("name").GetString());
        Assert.Equal("00000001", file.GetProperty("checksumvalue").GetString());
        Assert.Equal(1, file.GetProperty("locations")[0].GetProperty("fsid").GetInt32());
        Assert.Equal(123_456_789, file.GetProperty("mtime_ns").GetInt32());
        Assert.False(file.GetProperty("detached").GetBoolean());
    }

    [Fact]
    public async Task Fileinfo_of_a_directory_counts_its_entries()
    {
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line("info", "/eos/dev/a"));
        Assert.StartsWith(
            "  Directory: '/eos/dev/a'  Treesize: 990  Treecontainers: 20  Treefiles: 40\n  Container: 2  Files: 4 "
                + " Flags: 0755\n",
            run.Output
        );
    }

    [Theory]
    [InlineData("fs", "┌─────┬────┬──┬───────────┬──────────┬──────┬──────┬────────────┬───────┬─────┬──────┬──────┐")]
    [InlineData("node", "│type     │hostport  │geotag│status│activated│heartbeatdelta│nofs│")]
    [InlineData("group", " groupview default.0 on ")]
    [InlineData("space", " spaceview default ")]
    public async Task Fs_node_group_and_space_ls_print_tables(string noun, string part)
    {
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line(noun, "ls"));
        Assert.Contains(part, run.Output);
    }

    [Fact]
    public async Task Fs_ls_prints_one_record_per_line_with_m_and_json_with_j()
    {
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line("fs", "ls", "-m"));
        Assert.StartsWith(
            "host=node1 port=8001 id=1 uuid=uuid-1 path=/data/fst/1 schedgroup=default.0 stat.alias.host= "
                + "stat.alias.port= stat.boot=booted configstatus=rw headroom=10 ",
            run.Output
        );
        Assert.Equal(0, await run.Line("-j", "fs", "ls"));
        Assert.Equal(
            250,
            JsonDocument
                .Parse(run.Output)
                .RootElement.GetProperty("result")[0]
                .GetProperty("stat.statfs.usedbytes")
                .GetInt32()
        );
    }

    [Theory]
    [InlineData(
        "node",
        "type hostport status cfg.status heartbeatdelta nofs avg.stat.disk.load sig.stat.disk.load "
            + "sum.stat.disk.readratemb sum.stat.disk.writeratemb cfg.stat.net.ethratemib "
            + "cfg.stat.net.inratemib cfg.stat.net.outratemib sum.stat.ropen sum.stat.wopen "
            + "sum.stat.statfs.freebytes sum.stat.statfs.usedbytes sum.stat.statfs.capacity sum.stat.usedfiles "
            + "sum.stat.statfs.ffree sum.stat.statfs.fused sum.stat.statfs.files local.balancer.running"
    )]
    [InlineData(
        "group",
        "type cfg.status name nofs avg.stat.disk.load sig.stat.disk.load sum.stat.disk.readratemb "
            + "sum.stat.disk.writeratemb sum.stat.net.ethratemib sum.stat.net.inratemib "
            + "sum.stat.net.outratemib sum.stat.ropen sum.stat.wopen sum.stat.statfs.usedbytes "
            + "sum.stat.statfs.freebytes sum.stat.statfs.capacity sum.stat.usedfiles sum.stat.statfs.ffree "
            + "sum.stat.statfs.files maxdev.stat.statfs.filled avg.stat.statfs.filled sig.stat.statfs.filled "
            + "local.balancer.running"
    )]
    [InlineData(
        "space",
        "type name cfg.groupsize cfg.groupmod nofs avg.stat.disk.load sig.stat.disk.load sum.stat.disk.readratemb "
            + "sum.stat.disk.writeratemb sum.stat.net.ethratemib "
            + "sum.stat.net.inratemib sum.stat.net.outratemib sum.stat.ropen sum.stat.wopen "
            + "sum.stat.statfs.usedbytes sum.stat.statfs.freebytes sum.stat.statfs.freebytes?configstatus@rw "
            + "sum.stat.statfs.capacity sum.stat.usedfiles sum.stat.statfs.ffiles sum.stat.statfs.files sched.capacity"
    )]
    public async Task Node_group_and_space_ls_m_print_the_EOS_keys_first(string noun, string keys)
    {
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line(noun, "ls", "-m"));
        var printed = run.Output.Split(' ').Select(arg => arg.Split('=')[0]).ToArray();
        Assert.Equal(keys.Split(' '), printed[..keys.Split(' ').Length]);
    }
}
