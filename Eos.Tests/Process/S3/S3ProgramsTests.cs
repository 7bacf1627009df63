using System.Security.Cryptography.X509Certificates;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>A test that needs other people's clients of S3.</summary>
public sealed class S3FactAttribute : FactAttribute
{
    public S3FactAttribute() =>
        Skip = Child.Missing(
            "needs the clients that .ci/s3-clients installs",
            "aws",
            "s3cmd",
            "s5cmd",
            "rclone",
            "boto3-python",
            "aws-node"
        );
}

/// <summary>Real clients with their defaults, by HTTP and HTTPS against three nodes, also while one is dead.</summary>
public sealed class S3ProgramsTests : IDisposable
{
    /// <summary>Each stores the files in a folder of its own, and fetches those of the one before.</summary>
    private const string Clients = """
        U=$1; B=$2; H=${U#*//}; export AWS_ENDPOINT_URL=$U S3_ENDPOINT_URL=$U
        rm -rf out; mkdir out; same() { diff -r in out/$1; }
        aws s3 mb s3://$B; aws s3 cp --recursive --quiet in s3://$B/aws
        printf '[default]\nhost_base = %s\nhost_bucket = %s\nuse_https = %s\nca_certs_file = ca.pem\n' $H $H $3 > .s3cfg
        s3cmd -q sync s3://$B/aws/ out/1/; same 1; s3cmd -q put -r in/ s3://$B/s3cmd/
        SSL_CERT_FILE=ca.pem s5cmd cp "s3://$B/s3cmd/*" out/2/; same 2; SSL_CERT_FILE=ca.pem s5cmd cp in/ s3://$B/s5cmd/
        remote="--s3-provider Other --s3-env-auth --s3-endpoint $U"
        r() { env -u AWS_CA_BUNDLE rclone --ca-cert ca.pem $remote --retries 1 "$@"; }
        r copy :s3:$B/s5cmd out/3; same 3; r copy in :s3:$B/rclone; r check in :s3:$B/rclone; r check in :s3:$B/aws
        aws-node sdk.js $B; cmp in/large out/js
        boto3-python sdk.py $B; cmp in/large out/py
        aws s3 rb --force s3://$B > /dev/null
        """;

    private const string JavaScript = """
        const s3 = require('@aws-sdk/client-s3'), { Upload } = require('@aws-sdk/lib-storage'), fs = require('fs');
        const { getSignedUrl } = require('@aws-sdk/s3-request-presigner');
        const client = new s3.S3({ region: 'us-east-1' }), Bucket = process.argv[2];
        (async () => {
          const got = await client.getObject({ Bucket, Key: 'rclone/large' });
          fs.writeFileSync('out/js', await got.Body.transformToByteArray());
          await client.putObject({ Bucket, Key: 'js/stream', Body: fs.createReadStream('in/small') });
          const params = { Bucket, Key: 'js/large', Body: fs.createReadStream('in/large') };
          await new Upload({ client, params }).done();
          const url = await getSignedUrl(client, new s3.PutObjectCommand({ Bucket, Key: 'js/presigned' }));
          process.exitCode = (await fetch(url, { method: 'PUT', body: 'hello' })).ok ? 0 : 1;
        })();
        """;

    private const string Python = """
        import boto3, subprocess, sys
        s3, bucket = boto3.client('s3'), sys.argv[1]
        s3.copy({'Bucket': bucket, 'Key': 'js/large'}, bucket, 'py/large')
        s3.download_file(bucket, 'py/large', 'out/py')
        s3.upload_file('in/small', bucket, 'py/small')
        def get(key, seconds, change=lambda url: url):
            url = s3.generate_presigned_url('get_object', {'Bucket': bucket, 'Key': key}, seconds)
            assert 'AWSAccessKeyId' in url
            curl = ['curl', '-s', '--cacert', 'ca.pem', '-w', ' %{http_code}', change(url)]
            return subprocess.check_output(curl, text=True)
        assert {get(key, 600) for key in ('js/stream', 'js/presigned', 'py/small')} == {'hello 200'}
        assert get('py/small', -1).endswith('</Error> 403')
        assert 'SignatureDoesNotMatch' in get('py/small', 600, lambda url: url.replace('small', 'smell'))
        """;

    private readonly TemporaryFolder _folder = new();
    private (string, string?)[] _key = [];

    public void Dispose() => _folder.Dispose();

    [S3Fact]
    public async Task The_clients_work_by_HTTP_and_HTTPS_and_after_a_node_is_killed()
    {
        await using var nodes = await EosNodes.StartedAsync(3, await WriteFilesAsync());
        var added = (await nodes.CliAsync("s3", "key", "add", "--user", "2001")).MustBe(Errno.None, "").Output;
        _key =
        [
            .. added
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(line => (line.Split('=')[0], (string?)line.Split('=')[1])),
        ];
        await RunAsync(Clients, $"https://{nodes[0].Status.Values["s3s"]}", "secure", "True");
        using var first = await S3User.CreateAsync(nodes[1], 2001);
        await first.PutBucketAsync("kept");
        var bytes = await File.ReadAllBytesAsync(_folder.Of("in/large"));
        var parts = await first.PutPartsAsync("kept", "joined", bytes);
        await first.CompleteMultipartUploadAsync(parts);
        parts = await first.PutPartsAsync("kept", "later", bytes);

        await nodes[1].KillAsync();

        using var second = await S3User.CreateAsync(nodes[2], 2001);
        await second.CompleteMultipartUploadAsync(parts);
        foreach (var key in (string[])["joined", "later"])
            Assert.True((await second.ReadBytesAsync("kept", key)).AsSpan().SequenceEqual(bytes), key);
        await RunAsync(Clients, $"http://{nodes[0].Status.S3}", "plain", "False");
        await RunAsync(ExamplesOfTheManual(), nodes[0].Status.S3);
        Assert.Equal(
            await File.ReadAllTextAsync(_folder.Of("README.md")),
            await File.ReadAllTextAsync(_folder.Of("back"))
        );
    }

    private static string ExamplesOfTheManual() =>
        string.Join(
            '\n',
            File.ReadLines(RepositoryFile.Path("docs/reference/s3.md"))
                .Skip(2)
                .TakeWhile(line => line.Length > 0)
                .Select(line => line.Replace("$(eos s3 key add)", ""))
                .Select(line => line.Replace("localhost:8003", "$1").Replace("curl ", "curl --fail "))
                .Prepend("unset AWS_CA_BUNDLE; rm .s3cfg")
        );

    /// <returns>The settings of nodes with TLS.</returns>
    private async Task<string[]> WriteFilesAsync()
    {
        var authority = new GridAuthority(_folder.Of("authorities"));
        var server = authority.Sign("localhost");
        using var whole = server.Certificate.CopyWithPrivateKey(server.Key);
        await File.WriteAllBytesAsync(_folder.Of("server.p12"), whole.Export(X509ContentType.Pkcs12, ""));
        await File.WriteAllTextAsync(_folder.Of("ca.pem"), authority.Own.Certificate.ExportCertificatePem());
        Directory.CreateDirectory(_folder.Of("in/a b"));
        await File.WriteAllTextAsync(_folder.Of("in/small"), "hello");
        await File.WriteAllTextAsync(_folder.Of("in/a b/\u00e4+%2F;&.txt"), "");
        await File.WriteAllBytesAsync(_folder.Of("in/large"), HttpFiles.Bytes(1, 20_000_000));
        await File.WriteAllTextAsync(_folder.Of("sdk.js"), JavaScript);
        await File.WriteAllTextAsync(_folder.Of("sdk.py"), Python);
        Directory.CreateSymbolicLink(_folder.Of("docs"), RepositoryFile.Path("hocon"));
        File.Copy(RepositoryFile.Path("README.md"), _folder.Of("README.md"));
        string[] settings =
        [
            "eos.http.enable-ssl=on",
            "eos.http.ssl.port=0",
            "eos.dav.ssl-port=0",
            "eos.s3.ssl-port=0",
            $"eos.http.ssl.certificate.path={_folder.Of("server.p12")}",
        ];
        return [.. settings.SelectMany(setting => new[] { "--set", setting })];
    }

    private async Task RunAsync(string script, params string[] args)
    {
        (string, string?)[] environment =
        [
            .. _key,
            ("HOME", _folder.Path),
            ("LC_ALL", "C.UTF-8"),
            ("AWS_EC2_METADATA_DISABLED", "true"),
            ("AWS_ENDPOINT_URL", "http://127.0.0.1:1"), // a script that names none reaches nobody
            ("AWS_REGION", "us-east-1"),
            ("AWS_CA_BUNDLE", _folder.Of("ca.pem")),
            ("NODE_EXTRA_CA_CERTS", _folder.Of("ca.pem")),
            ("no_proxy", "*"),
            ("http_proxy", null),
            ("https_proxy", null),
        ];
        var outcome = await Child.RunAsync(
            "/bin/bash",
            ["-exc", $"cd '{_folder.Path}'\n{script}", "script", .. args],
            environment
        );
        outcome.MustBe(Errno.None, "");
    }
}
