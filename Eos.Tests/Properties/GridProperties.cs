using System.Buffers.Text;
using System.Text;
using Eos.Fst;
using Eos.Host.Authentication;
using Eos.Host.Http;
using Eos.Identity;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support;
using Microsoft.AspNetCore.Http;

namespace Eos.Tests.Properties;

/// <summary>Tests that the login and third-party copy parsers reject corrupt input and never grant more.</summary>
public sealed class GridProperties
{
    private const int Rounds = 400;

    private static readonly CapabilityKeys Keys = new(new CapabilityKey(1, [.. new byte[32]]), null);
    private static readonly string[] Paths = ["/", "/eos", "/eos/a", "/eos/a/b c", "/eos/a/b c/d", "/eos/ab", "/x"];
    private static readonly string[] Names = ["DOWNLOAD", "UPLOAD", "LIST", "DELETE", "MANAGE"];

    public static TheoryData<int> SeedRows => [.. Seeds.Range(5)];

    [Theory]
    [MemberData(nameof(SeedRows))]
    public void An_additional_caveat_never_allows_more(int seed)
    {
        var chance = new Random(seed);
        var narrowed = 0;
        for (var round = 0; round < Rounds; round++)
        {
            var macaroon = Issue(chance.GetItems(Paths, 1)[0]);
            for (var count = 0; count < 4; count++)
            {
                var before = Allowed(macaroon.Write());
                var caveat = chance.Next(4) == 0 ? Fuzz.Damage(Caveat(chance), chance) : Caveat(chance);
                macaroon = macaroon.With(caveat);
                var after = Allowed(macaroon.Write());

                Assert.Equal(macaroon.Caveats.ToList(), Macaroon.Parse(macaroon.Write())!.Caveats);
                Assert.All(before.Zip(after), pair => Assert.True(pair.First.HasFlag(pair.Second), caveat));
                narrowed += after.Any(left => left != Activities.None) && !after.SequenceEqual(before) ? 1 : 0;
            }
        }
        Assert.InRange(narrowed, Rounds / 2, 4 * Rounds);
    }

    [Theory]
    [MemberData(nameof(SeedRows))]
    public void A_corrupt_macaroon_allows_the_same_or_nothing(int seed)
    {
        var chance = new Random(seed);
        var macaroon = Issue("/eos/a").With("activity:LIST").With("path:/eos/a/b c");
        var text = macaroon.Write();
        var genuine = Allowed(text);
        Assert.DoesNotContain(
            Activities.List | Activities.ReadMetadata,
            Allowed((macaroon with { Caveats = ["activity:LIST"] }).Write())
        );
        for (var round = 0; round < Rounds; round++)
        {
            var damaged =
                round % 2 == 0
                    ? Fuzz.Damage(text, chance)
                    : Base64Url.EncodeToString(Fuzz.Damage(Base64Url.DecodeFromChars(text), chance));

            var allowed = Macaroon.IsMacaroon(damaged) ? Allowed(damaged) : [];

            Assert.True(allowed.SequenceEqual(genuine) || allowed.All(left => left == Activities.None), damaged);
        }
    }

    [Theory]
    [MemberData(nameof(SeedRows))]
    public void No_scope_escapes_the_directory_of_its_issuer(int seed)
    {
        var chance = new Random(seed);
        for (var round = 0; round < Rounds; round++)
        {
            var scope = Fuzz.Damage("storage.read:/a/%2E.b/c write:/../x storage.create:/%2e%2e/ read:/a%2F..", chance);

            var scopes = new Endorsement("") { Directory = "/eos/d", Scope = scope }.ReadScopes();

            Assert.All(scopes.All, one => Assert.Matches(@"^/eos/d(/(?!\.\.?(/|\z))[^/]+)*\z", one.Path));
        }
    }

    [Theory]
    [MemberData(nameof(SeedRows))]
    public void Corrupt_macaroon_and_copy_requests_are_parsed_or_rejected(int seed)
    {
        var chance = new Random(seed);
        for (var round = 0; round < Rounds; round++)
        {
            var body = Fuzz.Damage("""{"caveats":["activity:LIST",null],"validity":"P9999999DT60M"}""", chance);
            var request = new DefaultHttpContext().Request;
            request.Headers[round % 2 == 0 ? "Source" : "Destination"] = Fuzz.Damage(
                "davs://[::1]:84/a%20b?c=d",
                chance
            );
            request.Headers["TransferHeaderAuthorization"] = Fuzz.Damage("Bearer x", chance);
            request.Headers["Repr-Digest"] = round % 3 == 0 ? Fuzz.Damage("adler=:AAAAAQ==:", chance) : "";

            IsReadOrRefused(() =>
                Assert.All(MacaroonRequests.Parse(Encoding.UTF8.GetBytes(body)).Caveats, Assert.NotNull)
            );
            IsReadOrRefused(() =>
            {
                var order = CopyRequest.IsThirdPartyCopy(request) ? CopyRequest.Read(request) : null;
                Assert.StartsWith("http", order!.Remote.Scheme);
                Assert.DoesNotContain(order.ForwardedHeaders, header => header.Value.Any(char.IsControl));
            });
        }
    }

    [Theory]
    [MemberData(nameof(SeedRows))]
    public void A_corrupt_Negotiate_token_is_parsed_or_rejected(int seed)
    {
        // A SPNEGO token with a mechanism list and a Kerberos token whose request is the bytes 1, 2, 3.
        var token = Convert.FromHexString(
            "603106062b0601050502a0273025a00d300b06092a864886f712010202a2140412601006092a864886f7120102020100010203"
        );
        var chance = new Random(seed);
        Assert.Equal([1, 2, 3], NegotiateToken.ReadRequest(Convert.ToBase64String(token)));
        for (var round = 0; round < Rounds; round++)
        {
            var damaged = Convert.ToBase64String(Fuzz.Damage(token, chance));

            Assert.True(
                Record.Exception(() => NegotiateToken.ReadRequest(damaged)) is null or CredentialException,
                damaged
            );
        }
    }

    private static Macaroon Issue(string path) =>
        Macaroon.Create("here", new MacaroonOrigin(1, 7, 7, path, path).Write(), MacaroonRules.KeyOf(Keys.Current));

    private static string Caveat(Random chance) =>
        chance.Next(5) switch
        {
            0 => "before:2030-01-01T00:00:00.5+01:00",
            1 or 2 => $"path:{chance.GetItems(Paths, 1)[0]}",
            _ => $"activity:{string.Join(',', chance.GetItems(Names, 3))}",
        };

    private static Activities[] Allowed(string text)
    {
        var scopes = MacaroonRules.Open(text, Keys, 1, Instant.Epoch).Bearer?.Scopes;
        return [.. Paths.Select(path => scopes?.At(path) ?? Activities.None)];
    }

    private static void IsReadOrRefused(Action read)
    {
        var failure = Record.Exception(read);
        Assert.True(failure is null or EosException { Why: Errno.Invalid }, $"{failure}");
    }
}
