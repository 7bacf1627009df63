using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Rights;

/// <summary>Builds request headers and identity mappings for each authentication method.</summary>
internal static class Logins
{
    private const string Issuer = "https://issuer.example.org";
    private const uint Group = 77;

    /// <summary>The authentication methods that grant all of the user's permissions.</summary>
    public static readonly string[] FullAccessMethods = ["https", "gsi", "voms", "krb5", "s3", "password"];

    public static Head By(string way, RightsWorld world, uint uid) =>
        way switch
        {
            "https" => Mapped(world, uid, "https", "/CN=Ann", Proof.Certificate, "/CN=Ann", null),
            "gsi" => Mapped(world, uid, "gsi", "/CN=Ann", Proof.Proxy, "/CN=Ann", null),
            "voms" => Mapped(world, uid, "voms", "/vo:", Proof.Certificate, "/CN=Ann", new("/vo/Role=NULL")),
            "krb5" => Mapped(world, uid, "krb5", "ann", Proof.Kerberos, "ann", null),
            "s3" => Mapped(world, uid, "s3", "ann", Proof.AccessKey, "ann", null),
            _ => WithPassword(world, uid),
        };

    /// <summary>Returns a request header with a macaroon that allows all activities on the path.</summary>
    public static Head WithMacaroon(RightsWorld world, uint uid, string path) =>
        AtEndpoint(world, Claim.Nobody with { Token = Macaroon(world, uid, path) });

    /// <summary>Returns a request header with an OAuth2 token that has read and modify scopes for the path.</summary>
    public static Head WithIssuersToken(RightsWorld world, uint uid, string path) =>
        WithScopes(world, uid, $"storage.read:{path["/eos".Length..]} storage.modify:{path["/eos".Length..]}");

    /// <summary>Returns a request header with an OAuth2 token whose scopes are relative to <c>/eos</c>.</summary>
    public static Head WithScopes(RightsWorld world, uint uid, string scope)
    {
        var token = new Endorsement("")
        {
            Issuer = Issuer,
            Directory = "/eos",
            Scope = scope,
        };
        return Mapped(world, uid, "oauth2", Issuer, Proof.Issuer, "ann", token);
    }

    public static string Macaroon(RightsWorld world, uint uid, string path, params string[] caveats)
    {
        var seconds = NoOptions.Add("seconds", "60");
        var answer = world.Eos.Do(h => new Administer(h, "macaroon", "", [path, .. caveats], seconds), uid);
        return Assert.IsType<Report>(answer).Records[0].Pairs[0].Value;
    }

    public static Head AtEndpoint(RightsWorld world, Claim claim) =>
        world.Eos.Head() with
        {
            Claim = claim with { Door = "https" },
        };

    private static Head WithPassword(RightsWorld world, uint uid)
    {
        var password = Passwords.Create();
        var options = NoOptions.Add("id", Passwords.IdOf(password)).Add("digest", Passwords.DigestOf(password));
        Assert.IsType<Report>(world.Eos.Do(h => new Administer(h, "password", "new", ["label"], options), uid));
        return AtEndpoint(world, Claim.Nobody with { Login = $"{uid}:{password}" });
    }

    private static Head Mapped(
        RightsWorld world,
        uint uid,
        string protocol,
        string pattern,
        Proof credentials,
        string name,
        Endorsement? endorsement
    )
    {
        var eos = world.Eos;
        eos.Instance.Set(VidBook.Section, $"{protocol}:\"{pattern}\":uid", $"{uid}");
        eos.Instance.Set(VidBook.Section, $"{protocol}:\"{pattern}\":gid", $"{Group}");
        var ticket = new Ticket(credentials, 99, 99, name, "h", eos.Now + TimeSpan.FromMinutes(1))
        {
            Endorsement = endorsement,
        };
        var signed = SignedTicket.Sign(ticket, SignedTicket.KeyOf(eos.Facts.SigningKeys()!.Current));
        return AtEndpoint(world, Claim.Nobody with { Ticket = signed });
    }
}
