using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests each login method over HTTPS and <c>root://</c> with third-party clients.</summary>
[Collection(GridSites.Name)]
public sealed class GridLoginTests(GridSites grid)
{
    private const string Narrowing = """
        import sys, pymacaroons
        macaroon = pymacaroons.Macaroon.deserialize(sys.argv[1])
        print(macaroon.add_first_party_caveat(sys.argv[2]).serialize())
        """;

    [GridFact]
    public async Task A_proxy_certificate_is_mapped_to_a_user_by_its_VOMS_attributes_over_HTTPS_and_gsi()
    {
        var member = await grid.Files.MakeProxyAsync("member", "-fqan /atlas/de -fqan /atlas -newformat");
        var stranger = grid.Files.Of("stranger");
        var user = new GridAuthority(grid.Files.Of("other-authorities")).Sign("Ann Lee");
        var proxy = GridAuthority.MakeProxy(user);
        await File.WriteAllLinesAsync(
            stranger,
            [
                proxy.Certificate.ExportCertificatePem(),
                proxy.Key.ExportRSAPrivateKeyPem(),
                user.Certificate.ExportCertificatePem(),
            ]
        );

        await grid.RunAsync(
            $"""
            status 201 --cert $X509_USER_PROXY -T f $HERE/by-proxy
            curl -fsSL --cert {member} -H 'Connection: close' $HERE/by-proxy $HERE/by-proxy | cmp - <(cat f f)
            fails curl --cert {stranger} $HERE/by-proxy
            status 403 --cert {member} -T f $HERE/by-member
            status 403 --cert {grid.Files.Of("ann.pem")} --key {grid.Files.Of("ann.key")} $HERE/by-proxy
            status 403 $HERE/by-proxy
            XrdSecPROTOCOL=gsi xrdcp f $ROOTS/by-gsi
            fails env XrdSecPROTOCOL=gsi X509_USER_PROXY={member} xrdcp f $ROOTS/by-member
            """
        );

        Assert.Equal(["2001", "2001"], [await OwnerAsync("by-proxy"), await OwnerAsync("by-gsi")]);
    }

    [GridFact]
    public Task A_macaroon_allows_only_its_activities_under_its_path_until_it_expires() =>
        grid.RunAsync(
            $$"""
            status 201 --cert $X509_USER_PROXY -X MKCOL $HERE/m
            for name in m/f m/g beside; do status 201 --cert $X509_USER_PROXY -T f $HERE/$name; done
            ask 200 '{"caveats":["activity:DOWNLOAD"],"validity":"PT60M"}' --cert $X509_USER_PROXY $HERE/m
            has '"expires_in":3600'; M=$(cut -d'"' -f4 body)
            status 200 -H "Authorization: Bearer $M" $HERE/m/f; cmp f body
            status 200 "$PLAIN/m/g?authz=$M"
            status 403 -H "Authorization: Bearer $M" -T f $HERE/m/new
            status 403 -H "Authorization: Bearer $M" $HERE/beside
            status 403 -H "Authorization: Bearer $M" $FAR/m/f; has 'bad signature'
            XrdSecPROTOCOL=ztn BEARER_TOKEN=$M xrdcp $ROOTS/m/f - | cmp - f

            narrow() { /usr/bin/python3 -c '{{Narrowing}}' $M $1; }
            ONE=$(narrow path:/eos/dev/atlas/m/f)
            status 200 "$HERE/m/f?authz=$ONE"; status 403 "$HERE/m/g?authz=$ONE"
            status 403 -T f "$HERE/m/new?authz=$(narrow activity:UPLOAD)"
            status 403 "$HERE/m/f?authz=$(narrow before:2020-01-01T00:00:00Z)"; has expired
            status 403 "$HERE/m/f?authz=$(narrow ip:10.0.0.0/8)"; has 'not understood'

            ask 403 '{}' $HERE/m; ask 403 '{}' $PLAIN/m; ask 403 '{}' "$HERE/m?authz=$M"
            ask 400 '{"caveats":["activity:ALL"]}' --cert $X509_USER_PROXY $HERE/m
            ask 400 '{"validity":"soon"}' --cert $X509_USER_PROXY $HERE/m
            ask 200 '{"validity":"P1Y"}' --cert $X509_USER_PROXY $HERE/m; has '"expires_in":604800'
            """
        );

    [GridFact]
    public async Task An_issuer_token_is_accepted_within_its_scopes_over_HTTPS_and_XRootD()
    {
        await grid.RunAsync(
            """
            status 201 -H "Authorization: Bearer $CREATE" -X MKCOL $HERE/t
            status 201 -H "Authorization: Bearer $CREATE" -T f $HERE/t/f
            status 403 -H "Authorization: Bearer $CREATE" -T f $HERE/t/f
            status 403 -H "Authorization: Bearer $CREATE" $HERE/t/f
            status 403 -H "Authorization: Bearer $CREATE" -T f $HERE/outside
            status 200 -H "Authorization: Bearer $MEMBER" $HERE/t/f
            status 403 -H "Authorization: Bearer $MEMBER" -T f $HERE/t/g
            status 403 -H "Authorization: Bearer $STRANGER" $HERE/t/f
            for invalid in $EXPIRED $FOREIGN $PATHLESS; do
              status 401 -H "Authorization: Bearer $invalid" $HERE/t/f; has 'Bearer error="invalid_token"'
            done
            export XrdSecPROTOCOL=ztn,host
            BEARER_TOKEN=$CREATE xrdcp f $ROOTS/t/by-ztn
            fails env BEARER_TOKEN=$CREATE xrdcp -f f $ROOTS/t/by-ztn
            fails env BEARER_TOKEN=$CREATE xrdcp $ROOTS/t/f -
            xrdcp "$ROOTS/t/f?authz=Bearer%20$SCITOKEN" - | cmp - f
            """,
            ("CREATE", grid.Issuer.Sign("storage.create:/t")),
            ("MEMBER", grid.Issuer.Sign("openid", ("wlcg.groups", new List<string> { "/other", "/atlas" }))),
            ("EXPIRED", grid.Issuer.Sign("storage.read:/", ("exp", 1))),
            ("FOREIGN", grid.Issuer.Sign("storage.read:/", ("aud", "another site"))),
            ("PATHLESS", grid.Issuer.Sign("storage.read storage.read:/")),
            ("STRANGER", grid.Issuer.Sign("openid")),
            ("SCITOKEN", grid.Issuer.Sign("read:/t", ("wlcg.ver", null), ("ver", "scitoken:2.0"), ("aud", "ANY")))
        );

        Assert.Equal(["2001", "2001"], [await OwnerAsync("t/f"), await OwnerAsync("t/by-ztn")]);
    }

    [GridFact]
    public async Task A_Kerberos_ticket_is_accepted_through_Negotiate()
    {
        var user = await grid.Realm.AddUserAsync("bea");
        await GridSites.RunCommandAsync(grid.Here, "vid set map -krb5 bea vuid:2001 vgid:2000");

        await grid.RunAsync(
            """
            status 401 -T f $DAVS/by-ticket; has 'WWW-Authenticate: Negotiate'
            status 201 --anyauth -u : -T f $DAVS/by-ticket
            status 200 --negotiate -u : $HERE/by-ticket
            status 403 -H 'Authorization: Negotiate AAAA' $HERE/by-ticket; has 'not contain a Kerberos ticket'
            api=${HERE%%/eos/*}/console/api
            status 200 --anyauth -u : -c jar -H 'Content-Type: application/json' -d '{}' $api/session/login
            status 200 -b jar $api/session; has '"uid":2001'
            """,
            user
        );

        Assert.Equal("2001", await OwnerAsync("by-ticket"));
    }

    [GridFact]
    public async Task A_password_is_accepted_over_TLS_until_it_is_removed()
    {
        await GridSites.RunCommandAsync(grid.Here, "mkdir /eos/dev/games");
        await GridSites.RunCommandAsync(grid.Here, "chown games /eos/dev/games");
        await GridSites.RunCommandAsync(grid.Here, "chmod 700 /eos/dev/games");
        var password = await GridSites.RunCommandAsync(grid.Here, "password new laptop --user games");
        var login = ("LOGIN", $"games:{password}");

        await grid.RunAsync(
            """
            status 401 -X PROPFIND -H 'Depth: 1' $DAVS/../games; has 'WWW-Authenticate: Basic'
            status 201 -u $LOGIN -T f $DAVS/../games/f
            status 200 -u $LOGIN $HERE/../games/f; cmp f body
            export RCLONE_WEBDAV_USER=games RCLONE_WEBDAV_PASS=$(rclone obscure ${LOGIN#*:})
            rclone cat --ca-cert $CURL_CA_BUNDLE --webdav-url ${DAVS%/*} :webdav:games/f | cmp - f
            status 403 -u $LOGIN $PLAIN/../games/f; has 'only over TLS'
            status 401 -u ${LOGIN}0 $HERE/../games/f
            status 200 -u proxy:its-own $PLAIN/../
            """,
            login
        );
        var listed = await GridSites.RunCommandAsync(grid.Here, "password ls -m");
        Assert.Matches(@"^id=\w{12} user=games made=\S+ label=laptop used=\S+ from=\S+$", listed);
        Assert.DoesNotContain(password[^40..], await GridSites.RunCommandAsync(grid.Here, "config dump"));

        await GridSites.RunCommandAsync(grid.Here, $"password rm {listed[3..15]}");
        await grid.RunAsync("status 401 -u $LOGIN $HERE/../games/f", login);
    }

    private async Task<string> OwnerAsync(string name) =>
        (await GridSites.RunCommandAsync(grid.Here, $"ls -ln /eos/dev/atlas/{name}")).Split(
            ' ',
            StringSplitOptions.RemoveEmptyEntries
        )[2];
}
