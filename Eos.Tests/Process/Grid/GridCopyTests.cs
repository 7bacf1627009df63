using Eos.Tests.Support;
using Microsoft.AspNetCore.Http;

namespace Eos.Tests.Processes;

/// <summary>Tests HTTP third-party copies between two instances, and to and from a plain web server.</summary>
[Collection(GridSites.Name)]
public sealed class GridCopyTests(GridSites grid)
{
    private const string Functions = """
        own() { status $1 -H "Authorization: Bearer $TOKEN" "${@:2}"; }
        copy() { own $1 -X COPY "${@:2}"; }
        ends() { tail -1 body | grep -q "^$1"; }
        """;

    private static readonly byte[] Hello = "hello xrootd\n"u8.ToArray();

    [GridFact]
    public async Task The_examples_in_the_manual_work()
    {
        var examples = string.Join('\n', grid.ExamplesOf("Grid transfers")).Replace("curl ", "curl --fail ");

        var output = await RunAsync($"head -c 5000000 /dev/urandom > f\n{examples}\ncmp f back; cmp f copy");

        Assert.Contains("success: Created", output);
    }

    [GridFact]
    public Task Gfal2_pulls_and_pushes_in_both_directions_and_within_an_instance() =>
        RunAsync(
            """
            head -c 3000000 /dev/urandom > f; own 201 -T f $FAR/first
            third() {
              gfal-copy -v -p -K adler32 --copy-mode $1 "${@:2}" 2>&1 | tee log >&2
              grep -q "3rd $1" log; fails grep -q streamed log
            }
            third pull $FAR/first $HERE/new/pulled
            third push $FAR/first $HERE/new/pushed
            third pull -f $HERE/new/pulled $HERE/new/pushed
            export BEARER_TOKEN=$TOKEN X509_USER_PROXY=none
            third push $HERE/new/pushed $HERE/new/last
            own 200 $HERE/new/last; cmp f body
            """
        );

    [GridFact]
    public Task Gfal2_manages_files_and_directories_with_a_proxy_certificate() =>
        RunAsync(
            """
            gfal-mkdir -p $HERE/names/a/b; gfal-copy f $HERE/names/a/b/f
            gfal-rename $HERE/names/a/b/f $HERE/names/g
            [ "$(gfal-ls $HERE/names | xargs)" = "a g" ]; gfal-stat $HERE/names/g | grep 'Size: 5'
            gfal-copy -r $HERE/names tree; cmp f tree/g
            gfal-rm -r $HERE/names; own 404 $HERE/names
            """
        );

    [GridFact]
    public async Task Gfal2_downloads_the_resource_report_by_WebDAV()
    {
        await GridSites.RunCommandAsync(grid.Here, "space config default space.srr.status=on");

        await RunAsync(
            """
            url=${HERE/https/davs}; gfal-copy ${url%/eos/*}/api/v1/srr file://$PWD/report
            grep -q implementationversion report
            """
        );
    }

    [GridFact]
    public Task No_TLS_port_redirects_to_a_data_port_without_TLS() =>
        RunAsync(
            """
            for place in $DAVS $FAR $HERE; do
              own 201 -T f $place/direct; fails has '^Location'
              own 200 $place/direct; fails has '^Location'; cmp f body
            done
            own 200 $PLAIN/direct; has '^Location'
            """
        );

    [GridFact]
    public async Task A_plain_web_server_works_as_source_and_as_destination()
    {
        grid.Web.Files["/plain"] = HttpFiles.Bytes(1, (2 << 20) + 1);
        grid.Web.Files["/empty"] = [];

        await RunAsync(
            """
            copy 202 -H "Source: $WEB/plain" $HERE/plain; ends 'success: Created'
            has '^Stripe Bytes Transferred: 2097153$'; has '^RemoteConnections: tcp:127.0.0.1:'
            copy 202 -H "Destination: $SECURE_WEB/pushed" $HERE/plain; ends success
            copy 202 -H "Source: $WEB/empty" $HERE/empty; ends success
            copy 202 -H "Destination: $WEB/pushed" $HERE/empty; ends success
            copy 412 -H "Source: $WEB/empty" -H 'Overwrite: F' $HERE/plain
            copy 412 -H "Destination: $SECURE_WEB/pushed" -H 'Overwrite: F' $HERE/empty
            copy 412 -H "Source: $WEB/plain" -H 'RequireChecksumVerification: true' $HERE/unverified
            copy 404 -H "Source: $WEB/none?authz=secret" $HERE/none; fails has secret
            copy 409 -H "Source: $WEB/plain" $HERE/no/parent
            copy 400 -H "Source: $WEB/plain" -H 'Credential: gridsite' $HERE/none
            copy 400 -H "Source: file:///f" $HERE/none
            own 404 $HERE/none; own 404 $HERE/unverified
            """
        );

        Assert.Equal(grid.Web.Files["/plain"], grid.SecureWeb.Files["/pushed"]);
        Assert.Empty(grid.Web.Files["/pushed"]);
    }

    [GridFact]
    public Task Corrupt_or_missing_bytes_fail_the_copy_and_keep_the_old_file()
    {
        grid.Web.Pages["/summed"] = http => AnswerAsync(http, "adler32=23dd04df");
        grid.Web.Pages["/damaged"] = http => AnswerAsync(http, "adler32=23dd04d0");
        grid.Web.Pages["/short"] = async http =>
        {
            http.Response.ContentLength = 100;
            await http.Response.Body.WriteAsync(Hello);
        };
        grid.Web.Pages["/spoils"] = http =>
            http.Request.Method == "PUT"
                ? http.Request.Body.CopyToAsync(Stream.Null)
                : AnswerAsync(http, "adler32=00000002");

        grid.Web.Pages["/leaves"] = async http =>
        {
            await http.Request.Body.ReadExactlyAsync(new byte[1]);
            http.Abort();
        };

        return RunAsync(
            """
            head -c 20000000 /dev/zero > large; own 201 -T large $HERE/large
            copy 202 -H "Destination: $WEB/leaves" $HERE/large; ends 'failure: the destination'
            own 412 -T f -H 'Repr-Digest: adler32=:AAAAAQ==:' $HERE/kept; own 404 $HERE/kept
            own 201 -T f -H 'Repr-Digest: adler32=:Bd0BsQ==:' $HERE/kept
            copy 202 -H "Source: $WEB/damaged" $HERE/kept; ends 'failure: checksum mismatch'
            copy 202 -H "Source: $WEB/short" $HERE/kept; ends 'failure: the source'
            copy 412 -H "Source: $WEB/summed" -H 'Repr-Digest: adler=:AAAAAQ==:' $HERE/kept
            copy 412 -H "Destination: $WEB/never" -H 'Repr-Digest: adler=:AAAAAQ==:' $HERE/kept
            copy 202 -H "Destination: $WEB/never" -H 'Digest: md5=AAAAAAAAAAAAAAAAAAAAAA==' $HERE/kept
            ends 'failure: checksum mismatch'
            copy 202 -H "Destination: $WEB/spoils" $HERE/kept; ends 'failure: checksum mismatch'
            own 200 $HERE/kept; cmp f body
            copy 202 -H "Source: $WEB/summed" -H 'RequireChecksumVerification: true' $HERE/kept; ends success
            """
        );
    }

    [GridFact]
    public async Task Delegated_headers_go_to_the_named_server_and_are_dropped_on_a_redirect_to_another()
    {
        await using var pool = await WebServer.StartAsync(grid.Files.Server);
        pool.Files["/door/file"] = Hello;
        grid.SecureWeb.Pages["/door/first"] = http => RedirectAsync(http, "second");
        grid.SecureWeb.Pages["/door/second"] = http => RedirectAsync(http, $"{pool.Url}/door/file");
        grid.Web.Pages["/loop"] = http => RedirectAsync(http, "/loop");

        await RunAsync(
            """
            for way in Source Destination; do
              copy 202 -H "$way: $SECURE_WEB/door/first" -H 'TransferHeaderAuthorization: Bearer far' \
                -H 'TransferHeaderX-Job: 7' $HERE/delegated
              ends success
            done
            copy 400 -H "Source: $WEB/loop" -H 'TransferHeaderHost: other' $HERE/delegated
            copy 502 -H "Source: $WEB/loop" $HERE/delegated; has 'more than 16 redirects'
            """
        );

        var named = grid.SecureWeb.Requests.Where(IsAtEndpoint).ToList();
        var other = pool.Requests.Where(IsAtEndpoint).ToList();
        Assert.Equal(["GET", "PUT", "HEAD"], other.Select(request => request.Method));
        Assert.Equal(
            6,
            named.Count(one => (one.Headers["Authorization"], one.Headers["X-Job"]) == ("Bearer far", "7"))
        );
        Assert.All(other, request => Assert.Empty(request.Headers.Keys.Intersect(["Authorization", "X-Job"])));

        static bool IsAtEndpoint(WebRequest request) => request.Path.StartsWith("/door/", StringComparison.Ordinal);
    }

    [GridFact]
    public async Task A_copy_follows_no_redirect_from_HTTPS_to_HTTP()
    {
        grid.SecureWeb.Pages["/lowered"] = http => RedirectAsync(http, $"{grid.Web.Url}/lowered");

        await RunAsync(
            """
            head -c 3000000 /dev/urandom > f; own 201 -T f $HERE/lowered
            for way in Source Destination; do
              copy 502 -H "$way: $SECURE_WEB/lowered" $HERE/lowered; has 'which has no TLS'
            done
            """
        );

        Assert.DoesNotContain(grid.Web.Requests, request => request.Path == "/lowered");
    }

    [GridFact]
    public async Task Copies_by_unauthorized_callers_or_by_remote_callers_to_localhost_contact_no_server()
    {
        await RunAsync(
            """
            own 201 -T f $HERE/guarded
            status 403 -X COPY -H "Source: $WEB/unasked" $HERE/guarded
            status 403 -X COPY -H "Destination: $WEB/unasked" $HERE/guarded
            REMOTE='Forwarded: for=unknown'
            copy 403 -H "$REMOTE" -H "Source: $WEB/unasked" $HERE/guarded; has 'are not allowed'
            copy 403 -H "$REMOTE" -H "Destination: $WEB/unasked" $HERE/guarded; has 'are not allowed'
            copy 202 -H "$REMOTE" -H "Source: $HERE/guarded?authz=$TOKEN" $HERE/guarded-too; ends success
            """
        );

        Assert.DoesNotContain(grid.Web.Requests, request => request.Path == "/unasked");
    }

    [GridFact]
    public async Task A_running_copy_sends_markers_counts_toward_the_limit_and_ends_when_its_client_disconnects()
    {
        var isLeft = new TaskCompletionSource();
        grid.Web.Pages["/endless"] = async http =>
        {
            http.RequestAborted.Register(isLeft.SetResult);
            await http.Response.Body.WriteAsync(Hello);
            await isLeft.Task;
        };

        await RunAsync(
            """
            curl -sN -H "Authorization: Bearer $TOKEN" -X COPY -H "Source: $WEB/endless" $HERE/endless > markers &
            trap "kill $! || true" EXIT
            until [ $(grep -c 'Transferred: 13' markers) -ge 3 ]; do kill -0 $!; backoff; done
            copy 503 -H "Source: $WEB/none" $HERE/second; has max-running
            """
        );

        await isLeft.Task.WaitAsync(Eventually.Timeout);
        await RunAsync(
            """until copy 404 -H "Source: $WEB/none" $HERE/second; do backoff; done; own 404 $HERE/endless"""
        );
    }

    private static Task AnswerAsync(HttpContext http, string digest)
    {
        http.Response.Headers["Digest"] = digest;
        http.Response.ContentLength = Hello.Length;
        return http.Response.Body.WriteAsync(Hello).AsTask();
    }

    private static Task RedirectAsync(HttpContext http, string to)
    {
        http.Response.Redirect(to, permanent: false, preserveMethod: true);
        return Task.CompletedTask;
    }

    private Task<string> RunAsync(string script) => grid.RunAsync($"{Functions}\n{script}");
}
