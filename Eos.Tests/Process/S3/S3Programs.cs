using System.Security.Cryptography.X509Certificates;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>A fixture with three TLS nodes and scripts that run real S3 clients against them.</summary>
public class S3Programs : IAsyncLifetime
{
    private const string Functions = """
        U=$1; B=$2; H=${U#*//}; export AWS_ENDPOINT_URL=$U S3_ENDPOINT_URL=$U
        printf '[default]\nhost_base = %s\nhost_bucket = %s\nuse_https = %s\nca_certs_file = ca.pem\n' $H $H $3 > .s3cfg
        remote="--s3-provider Other --s3-env-auth --s3-endpoint $U"
        r() { env -u AWS_CA_BUNDLE rclone --ca-cert ca.pem $remote --retries 1 "$@"; }
        s5() { SSL_CERT_FILE=ca.pem s5cmd "$@"; }
        same() { diff -r in out/$1; }
        mkdir out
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

    /// <summary>Each client uploads files, and downloads those of the client before it.</summary>
    private const string Clients = """
        aws s3 mb s3://$B
        aws s3 cp --recursive --quiet in s3://$B/aws; aws s3 cp --recursive --quiet s3://$B/aws out/0; same 0
        s3cmd -q sync s3://$B/aws/ out/1/; same 1; s3cmd -q put -r in/ s3://$B/s3cmd/
        s5 cp "s3://$B/s3cmd/*" out/2/; same 2; s5 cp in/ s3://$B/s5cmd/
        r copy :s3:$B/s5cmd out/3; same 3; r copy in :s3:$B/rclone; r check in :s3:$B/rclone; r check in :s3:$B/aws
        aws-node sdk.js $B; cmp in/large out/js
        boto3-python sdk.py $B; cmp in/large out/py
        aws s3 rb --force s3://$B > /dev/null
        """;

    private static readonly TimeSpan ScriptTimeout = TimeSpan.FromMinutes(5);

    private readonly TemporaryFolder _folder = new();
    private EosNodes? _nodes;
    private (string, string?)[] _key = [];

    /// <summary>The reason to skip the tests, or null if all clients are installed.</summary>
    public static string? Missing =>
        Child.Missing(
            "needs curl and the clients that .ci/s3-clients installs",
            "aws",
            "s3cmd",
            "s5cmd",
            "rclone",
            "boto3-python",
            "aws-node",
            "mc",
            "curl"
        );

    internal static byte[] LargeFile() => HttpFiles.Bytes(1, 20_000_000);

    internal EosNodes Nodes => _nodes ?? throw new InvalidOperationException(Missing);

    public virtual async Task InitializeAsync()
    {
        if (Missing is not null)
            return;

        _nodes = await EosNodes.StartedAsync(3, await WriteCertificatesAsync());
        var added = (await _nodes.CliAsync("s3", "key", "add", "--user", "2001")).MustBe(Errno.None, "").Output;
        _key =
        [
            .. added
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(line => (line.Split('=')[0], (string?)line.Split('=')[1])),
        ];
    }

    public async Task DisposeAsync()
    {
        if (_nodes is not null)
            await _nodes.DisposeAsync();
        _folder.Dispose();
    }

    /// <summary>Runs all clients against the first node.</summary>
    internal Task RunClientsAsync(bool useHttps) =>
        RunAsync(
            $"{Functions}\n{Clients}",
            useHttps ? $"https://{Nodes[0].Status.Values["s3s"]}" : $"http://{Nodes[0].Status.S3}",
            "clients",
            useHttps ? "True" : "False"
        );

    /// <summary>Runs a bash script in a new home directory that contains the files to upload.</summary>
    internal async Task RunAsync(string script, params string[] args)
    {
        using var folder = new TemporaryFolder();
        await WriteFilesAsync(folder);
        (string, string?)[] environment =
        [
            .. _key,
            ("HOME", folder.Path),
            ("LC_ALL", "C.UTF-8"),
            ("AWS_EC2_METADATA_DISABLED", "true"),
            ("AWS_ENDPOINT_URL", "http://127.0.0.1:1"), // A script that sets no endpoint reaches no server.
            ("AWS_REGION", "us-east-1"),
            ("AWS_CA_BUNDLE", folder.Of("ca.pem")),
            ("NODE_EXTRA_CA_CERTS", folder.Of("ca.pem")),
            ("no_proxy", "*"),
            ("http_proxy", null),
            ("https_proxy", null),
        ];
        var outcome = await Child.RunAsync(
            "/bin/bash",
            ["-exc", $"cd '{folder.Path}'\n{script}", "script", .. args],
            environment,
            timeout: ScriptTimeout
        );
        outcome.MustBe(Errno.None, "");
    }

    private async Task WriteFilesAsync(TemporaryFolder folder)
    {
        File.Copy(_folder.Of("ca.pem"), folder.Of("ca.pem"));
        Directory.CreateDirectory(folder.Of("in/a b"));
        await File.WriteAllTextAsync(folder.Of("in/small"), "hello");
        await File.WriteAllTextAsync(folder.Of("in/a b/\u00e4+%2F;&.txt"), "");
        await File.WriteAllBytesAsync(folder.Of("in/large"), LargeFile());
        await File.WriteAllTextAsync(folder.Of("sdk.js"), JavaScript);
        await File.WriteAllTextAsync(folder.Of("sdk.py"), Python);
        Directory.CreateSymbolicLink(folder.Of("docs"), RepositoryFile.Path("hocon"));
        File.Copy(RepositoryFile.Path("README.md"), folder.Of("README.md"));
    }

    /// <summary>Writes the certificates and returns the node options that enable TLS.</summary>
    private async Task<string[]> WriteCertificatesAsync()
    {
        var authority = new GridAuthority(_folder.Of("authorities"));
        var server = authority.Sign("localhost");
        using var whole = server.Certificate.CopyWithPrivateKey(server.Key);
        await File.WriteAllBytesAsync(_folder.Of("server.p12"), whole.Export(X509ContentType.Pkcs12, ""));
        await File.WriteAllTextAsync(_folder.Of("ca.pem"), authority.Own.Certificate.ExportCertificatePem());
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
}

/// <summary>The same fixture, with the second node killed between two multipart uploads.</summary>
public sealed class S3ProgramsAfterKill : S3Programs
{
    /// <summary>The request to complete <c>kept/later</c>, whose parts were uploaded before the kill.</summary>
    internal Amazon.S3.Model.CompleteMultipartUploadRequest OpenUpload { get; private set; } = new();

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        if (Missing is not null)
            return;

        using var user = await S3User.CreateAsync(Nodes[1], 2001);
        await user.PutBucketAsync("kept");
        var bytes = LargeFile();
        await user.CompleteMultipartUploadAsync(await user.PutPartsAsync("kept", "joined", bytes));
        OpenUpload = await user.PutPartsAsync("kept", "later", bytes);
        await Nodes[1].KillAsync();
    }
}
