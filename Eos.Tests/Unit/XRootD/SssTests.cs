using System.Net;
using Eos.Host.Authentication;
using Eos.Identity;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.XRootD;

/// <summary>Tests <c>sss</c> shared-key credentials as XRootD clients create them.</summary>
public sealed class SssTests : IDisposable
{
    /// <summary>A credential from xrdfs 5.5.3, sent from port 38764 with the 32-byte key 00, 01, 02, ...</summary>
    private const string Recorded = """
        73737300 0000 08 30 6023b7b200000001 656f737465737400 fa08b376 1ab93cd0 93bd8f7a db863530 14891d60 5f34b6da
        16c6c36f fea7c894 aa20d6b4 02d8bd9a 932bd90c 90e0bc0b 6bb52e3e b1b50e53 5ff486e0 d51f9d7a 60c1ce69 14569c87
        36f86e08 9b8dc568 6ff223cb f81f3eac 4a5b4662 1748d5a5 7984af43 66c8655d d9a228dd efab6909 e67f5cec d221031a
        1dd8c992 e5e9e7e5 1f4bd588 2021da6d d0071d72 52fc26df dfe59184 088e4e5f d46e56f4 eb7ce611 69b6dc2c 0acf1f64
        b768d3f3 e97c6126 990d3513 766dd5
        """;
    private const long RecordedNumber = 6_927_582_626_958_016_513;
    private static readonly Instant RecordedAt = Instant.Epoch + TimeSpan.FromSeconds(1_797_630_590);
    private static readonly SssClient Client = new(
        RecordedNumber,
        Convert.ToHexString([.. Enumerable.Range(0, 32).Select(i => (byte)i)])
    );
    private static readonly IPEndPoint ClientAddress = new(IPAddress.Loopback, 38764);
    private static readonly ClientLogin Login = new(ClientAddress, isSecure: false);

    private readonly TemporaryFolder _folder = new();
    private readonly StoppedClock _clock = new();

    public SssTests() => _clock.Advance(RecordedAt - _clock.Now);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("anybody", "nobody")] // The name that the client states.
    [InlineData("allusers", "nobody")]
    [InlineData("ann", "ann")]
    public async Task A_recorded_client_credential_maps_to_the_user_that_its_key_specifies(string user, string name)
    {
        var credentials = Convert.FromHexString(string.Concat(Recorded.Where(char.IsAsciiHexDigit)));
        var identity = await CreateAuthentication(Client.Line("eostest", user)).CheckAsync(credentials, Login, default);
        Assert.Equal((Proof.SharedKey, name, ""), (identity!.Credentials, identity.Name, identity.Token));
    }

    [Fact]
    public async Task A_credential_cannot_be_replayed()
    {
        var sss = CreateAuthentication(Client.Line("eostest", "ann"));
        var credentials = Client.CreateCredentials(_clock.Now, SssClient.At(ClientAddress));
        await sss.CheckAsync(credentials, Login, default);
        await AssertRejectedAsync(sss, credentials, "used before");
        _clock.Advance(TimeSpan.FromSeconds(12));
        await AssertRejectedAsync(sss, credentials, "used before");
        await sss.CheckAsync(Client.CreateCredentials(_clock.Now, SssClient.At(ClientAddress)), Login, default);
    }

    [Fact]
    public async Task A_credential_is_accepted_only_within_12_seconds_of_the_server_time()
    {
        var sss = CreateAuthentication(Client.Line("eostest", "ann"));
        foreach (var seconds in new[] { -12, 12 })
            await sss.CheckAsync(
                Client.CreateCredentials(_clock.Now + TimeSpan.FromSeconds(seconds), SssClient.At(ClientAddress)),
                Login,
                default
            );
        foreach (var seconds in new[] { -13, 13, 100_000 })
            await AssertRejectedAsync(
                sss,
                Client.CreateCredentials(_clock.Now + TimeSpan.FromSeconds(seconds), SssClient.At(ClientAddress)),
                "check the clocks"
            );
    }

    [Fact]
    public async Task A_wrong_unknown_or_expired_key_is_rejected()
    {
        var other = new SssClient(Client.Number, new string('a', 64));
        var sss = CreateAuthentication(
            Client.Line("eostest", "ann"),
            (Client with { Number = 2 }).Line("old", "ann", expires: _clock.Now.Seconds),
            (Client with { Number = 3 }).Line("new", "ann", expires: _clock.Now.Seconds + 1)
        );
        await AssertRejectedAsync(
            sss,
            other.CreateCredentials(_clock.Now, SssClient.At(ClientAddress)),
            "not have this key"
        );
        await AssertRejectedAsync(
            sss,
            (Client with { Number = 1 }).CreateCredentials(_clock.Now, SssClient.At(ClientAddress)),
            "not have this key"
        );
        await AssertRejectedAsync(
            sss,
            (Client with { Number = 2 }).CreateCredentials(_clock.Now, SssClient.At(ClientAddress)),
            "has expired"
        );
        await sss.CheckAsync(
            (Client with { Number = 3 }).CreateCredentials(_clock.Now, SssClient.At(ClientAddress)),
            Login,
            default
        );
    }

    [Fact]
    public async Task A_credential_is_bound_to_the_client_address_unless_the_key_name_ends_with_a_plus()
    {
        var elsewhere = new IPEndPoint(IPAddress.Loopback, 1);
        var bound = CreateAuthentication(Client.Line("eostest", "ann"));
        await AssertRejectedAsync(
            bound,
            Client.CreateCredentials(_clock.Now, SssClient.At(elsewhere)),
            "a different address"
        );
        await AssertRejectedAsync(bound, Client.CreateCredentials(_clock.Now, (1, "ann")), "a different address");
        await AssertRejectedAsync(
            bound,
            Client.CreateCredentials(_clock.Now, (32, "no.such.host.invalid")),
            "a different address"
        );
        // Old clients send only a host name.
        await bound.CheckAsync(Client.CreateCredentials(_clock.Now, (32, "localhost")), Login, default);

        var free = CreateAuthentication(Client.Line("eostest+", "ann"));
        await free.CheckAsync(Client.CreateCredentials(_clock.Now, SssClient.At(elsewhere)), Login, default);
    }

    [Fact]
    public async Task A_credential_can_carry_a_token()
    {
        var sss = CreateAuthentication(Client.Line("eostest", "anybody"));
        var credentials = Client.CreateCredentials(
            _clock.Now,
            (1, "ann"),
            (5, "zteos64:abc"),
            SssClient.At(ClientAddress)
        );
        var identity = await sss.CheckAsync(credentials, Login, default);
        Assert.Equal(("ann", "zteos64:abc"), (identity!.Name, identity.Token));
    }

    [Fact]
    public async Task A_truncated_or_modified_credential_is_rejected()
    {
        var sss = CreateAuthentication(Client.Line("eostest", "ann"));
        var whole = Client.CreateCredentials(_clock.Now, SssClient.At(ClientAddress));
        for (var length = 0; length < whole.Length; length++)
            await AssertRejectedAsync(sss, whole[..length], "");
        for (var at = 7; at < whole.Length; at++)
            await AssertRejectedAsync(sss, [.. whole[..at], (byte)(whole[at] ^ 1), .. whole[(at + 1)..]], "");
        await AssertRejectedAsync(sss, [.. whole, .. new byte[20_000]], "");
    }

    private SssAuthentication CreateAuthentication(params string[] lines)
    {
        var path = _folder.Of(Guid.NewGuid().ToString());
        SssClient.WriteKeytab(path, string.Join('\n', lines));
        return new SssAuthentication(path, _clock, new LogLines());
    }

    private static async Task AssertRejectedAsync(SssAuthentication sss, byte[] credentials, string why) =>
        Assert.Contains(
            why,
            (await Assert.ThrowsAsync<CredentialException>(() => sss.CheckAsync(credentials, Login, default))).Message,
            StringComparison.Ordinal
        );
}
