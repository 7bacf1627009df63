using Eos.Client;
using Eos.Gateway;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests erasure-coded files on real nodes through the admin commands and the client.</summary>
public sealed class StripeProcessTests
{
    private const string Path = "/eos/dev/e/f";

    [Fact]
    public async Task Raid6_is_displayed_as_in_EOS_and_a_dropped_stripe_is_rebuilt_automatically()
    {
        await using var nodes = await EosNodes.StartedAsync(
            1,
            "--set",
            "eos.fst.filesystems=7",
            "--set",
            "eos.namespace.stripe-interval=1s"
        );
        using var scratch = new TemporaryFolder();
        var bytes = HttpFiles.Bytes(3, 10_000_000);
        await File.WriteAllBytesAsync(scratch.Of("f"), bytes);

        await Cli("mkdir", "/eos/dev/e");
        var set = await nodes.CliAsync("attr", "set", "default=raid6", "/eos/dev/e");
        Assert.Contains("it has 6 of 6 stripes, and only 2 may be lost", set.Output + set.Error);
        await Cli("quota", "set", "-u", "0", "-v", "1G", "-p", "/eos/dev/e");
        await Cli("cp", scratch.Of("f"), Path);

        var info = await Cli("fileinfo", Path, "-m");
        Assert.Contains(" layout=raid6 nstripes=6 lid=20640542 nrep=6 ", info);
        Assert.StartsWith("d3::t0 ", await Cli("ls", "-y", Path));
        Assert.Contains(
            " usedbytes=15000000 usedlogicalbytes=10000000 ",
            await Eventually.Is(
                () => Cli("quota", "ls", "-m", "-p", "/eos/dev/e"),
                quota => quota.Contains("usedbytes=15000000"),
                "quota knows of the file"
            )
        );

        var dropped = info.Split(' ').First(arg => arg.StartsWith("fsid=", StringComparison.Ordinal))["fsid=".Length..];
        await Cli("file", "drop", Path, dropped);
        await Eventually.Is(
            () => Cli("ls", "-y", Path),
            line => line.StartsWith("d3::t0 ", StringComparison.Ordinal),
            "the stripe is made anew"
        );
        await Cli("file", "check", Path);
        await Cli("cp", Path, scratch.Of("back"));
        Assert.Equal(bytes, await File.ReadAllBytesAsync(scratch.Of("back")));

        async Task<string> Cli(params string[] args)
        {
            var done = await nodes.CliAsync(args);
            Assert.True(done.Code == 0, string.Join(' ', args) + ": " + done.Error);
            return done.Output;
        }
    }

    [Fact]
    public async Task An_upload_continues_without_a_killed_node_and_missing_stripes_are_built_when_it_returns()
    {
        await using var nodes = await EosNodes.StartedAsync(
            3,
            "--set",
            "eos.fst.filesystems=2",
            "--set",
            "eos.namespace.stripe-interval=1s",
            "--set",
            "eos.namespace.tick-interval=1s"
        );
        await using var client = new EosClient(
            ClusterLink.To(nodes.Addresses, nodes[0].Keytab),
            new GatewayProtocol.Claim(0, 0, "root", "here", "test"),
            TimeSpan.FromMinutes(2)
        );
        await client.MakeDirectoryAsync("/eos/dev/e");
        await client.SetAttributesAsync("/eos/dev/e", [new("sys.forced.layout", "rs:3+3")]);

        var bytes = HttpFiles.Bytes(4, 8_000_000);
        var redirect = await client.OpenWriteAsync(Path, new PutOptions((ulong)bytes.Length));
        var head = (int)(redirect.Locations[0].Value % 100) - 1;
        var victim = (head + 1) % 3;
        using var http = OwnHttp.Client(redirect.Url.GetLeftPart(UriPartial.Authority));
        using var body = new StreamContent(new Interrupted(bytes, nodes[victim].KillAsync));
        body.Headers.ContentLength = bytes.Length;
        using var answer = await http.PutAsync(redirect.Url, body);
        Assert.True(answer.IsSuccessStatusCode, $"{await answer.Content.ReadAsStringAsync()}\n{nodes[head].Log}");
        Assert.Equal(4, (await InfoAsync()).File.Content.Locations.Length);
        await ReadsRightAsync();

        await nodes.StartAsync(victim);
        var whole = await Eventually.Is(
            InfoAsync,
            info => info.File.Content.Locations.Length == 6,
            "all stripes are there"
        );
        Assert.All(await client.CheckReplicasAsync(whole), state => Assert.Null(state.Problem));
        await ReadsRightAsync();

        async Task<GatewayProtocol.FileInformation> InfoAsync() =>
            Assert.IsType<GatewayProtocol.FileInformation>(await client.InfoAsync(Path));

        async Task ReadsRightAsync()
        {
            var got = new MemoryStream();
            await client.GetAsync(Path, got);
            Assert.True(bytes.AsSpan().SequenceEqual(got.ToArray()));
        }
    }

    /// <summary>A stream that runs a callback once half of its bytes have been read.</summary>
    private sealed class Interrupted(byte[] bytes, Func<Task> act) : MemoryStream(bytes)
    {
        private bool _hasActed;

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken)
        {
            if (Position > Length / 2 && !_hasActed)
            {
                _hasActed = true;
                await act();
            }
            return await base.ReadAsync(buffer, cancellationToken);
        }

        public override async Task CopyToAsync(Stream destination, int bufferSize, CancellationToken cancellationToken)
        {
            var buffer = new byte[bufferSize];
            while (await ReadAsync(buffer, cancellationToken) is var read and > 0)
                await destination.WriteAsync(buffer.AsMemory(0, read), cancellationToken);
        }
    }
}
