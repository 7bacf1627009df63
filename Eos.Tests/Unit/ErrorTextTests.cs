using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Akka.Configuration;
using Eos.Admin;
using Eos.Api;
using Eos.Cli;
using Eos.Cli.Sync;
using Eos.Gateway;
using Eos.Host.Http;
using Eos.Kernel;
using Eos.Tests.Support;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.IdentityModel.Tokens;

namespace Eos.Tests.Unit;

public sealed class ErrorTextTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_file_error_gives_the_path_once_and_the_strerror_text()
    {
        var path = _folder.Of("ann's file");
        var missing = Record.Exception(() => File.ReadAllText(path))!;
        Assert.Equal($"{path}: No such file or directory", ErrorText.Of(missing));
        Assert.Equal("No such file or directory", ErrorText.Of(missing, path));

        File.WriteAllText(path, "");
        Assert.Equal($"{path}: File exists", TextOf(() => File.Open(path, FileMode.CreateNew)));
    }

    [Fact]
    public void A_parse_error_gives_its_position()
    {
        Assert.Equal("invalid JSON at line 2, column 1", TextOf(() => JsonDocument.Parse("{\n]")));
        Assert.Equal("syntax error at line 1, column 6", TextOf(() => XElement.Parse("<a></b>")));
        Assert.Equal("insufficient closing parentheses at position 1", TextOf(() => Regex.Match("", "(")));
        Assert.Equal("a value has the wrong format", TextOf(() => Convert.FromBase64String("!")));
    }

    [Fact]
    public void Messages_that_Eos_wrote_are_unchanged()
    {
        Assert.Equal("own", TextOf(() => throw new EosException(Errno.Invalid, "own")));
        Assert.Equal("own", TextOf(() => throw new IOException("own", (int)Errno.NoSpace)));
        Assert.Equal("own", TextOf(() => throw new FormatException("own")));
    }

    [Fact]
    public async Task A_message_that_Eos_stored_in_a_task_is_unchanged()
    {
        var error = await Assert.ThrowsAsync<IOException>(() => Task.FromException(new IOException("own")));

        Assert.Equal("own", ErrorText.Of(error));
    }

    [Fact]
    public void An_unknown_exception_of_a_library_gives_only_its_type()
    {
        var error = Record.Exception(() => new Queue<int>().Dequeue())!;

        Assert.Equal("internal error (InvalidOperationException)", ErrorText.Of(error));
        Assert.True(ErrorText.IsInternal(error));
        Assert.False(ErrorText.IsInternal(new IOException("own")));
    }

    [Fact]
    public void A_HOCON_error_names_an_unresolved_substitution_but_no_value()
    {
        Assert.Contains("'missing' is neither", HoconError("a = ${missing}"));
        Assert.Equal(
            @"a quoted value has an invalid escape sequence; write a backslash as \\",
            HoconError("a = \"se\\cret\"")
        );

        static string HoconError(string text) =>
            ErrorText.OfHocon(Record.Exception(() => ConfigurationFactory.ParseString(text))!);
    }

    [Theory]
    [InlineData(13, "the disk is full")]
    [InlineData(11, "the database is corrupt")]
    [InlineData(778, "the disk reported an I/O error")]
    [InlineData(522, "the database is truncated")]
    [InlineData(1, null)]
    public void An_SQLite_error_is_worded_by_its_code(int code, string? text) =>
        Assert.Equal(text, SqliteErrors.Describe(code));

    [Fact]
    public void A_failed_single_sign_on_hides_the_text_of_the_library()
    {
        Assert.Contains("has expired", SingleSignOn.Describe(new SecurityTokenExpiredException("IDX10223")));
        Assert.DoesNotContain("IDX", SingleSignOn.Describe(new SecurityTokenException("IDX10000")));
        Assert.Equal(
            "the provider answered with 'access_denied'",
            SingleSignOn.Describe(new IOException("text") { Data = { ["error"] = "access_denied" } })
        );
    }

    [Fact]
    public async Task A_failed_HTTP_connection_gives_the_socket_error()
    {
        using var closed = new Socket(SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using var client = DirectHttp.Client(TimeSpan.FromSeconds(30));
        var url = $"http://127.0.0.1:{((IPEndPoint)closed.LocalEndPoint!).Port}/";

        var error = await Assert.ThrowsAsync<HttpRequestException>(() => client.GetAsync(url));

        Assert.Equal("Connection refused", ErrorText.Of(error));
    }

    [Fact]
    public async Task A_failed_WebSocket_connection_gives_the_socket_error_or_the_HTTP_status()
    {
        using var closed = new Socket(SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        await using var starting = await WebServer.StartAsync();
        starting.Pages["/"] = context =>
        {
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            return Task.CompletedTask;
        };

        Assert.Equal("Connection refused", await DescribeFailureAsync(((IPEndPoint)closed.LocalEndPoint!).Port));
        Assert.Equal("the server answered with HTTP 503", await DescribeFailureAsync(new Uri(starting.Url).Port));

        static async Task<string> DescribeFailureAsync(int port)
        {
            using var http = new HttpMessageInvoker(DirectHttp.Handler(TimeSpan.FromSeconds(30)));
            using var socket = new ClientWebSocket();
            var connecting = socket.ConnectAsync(new Uri($"ws://127.0.0.1:{port}/"), http, CancellationToken.None);
            return ErrorText.Of(await Assert.ThrowsAsync<WebSocketException>(() => connecting));
        }
    }

    [Fact]
    public async Task A_rejected_certificate_is_reported_as_not_trusted()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var tcp = new TcpClient();
        await tcp.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using var accepted = await listener.AcceptTcpClientAsync();
        await using var server = new SslStream(accepted.GetStream());
        await using var client = new SslStream(tcp.GetStream(), false, (_, _, _, _) => false);
        using var certificate = NewCertificate();
        var serving = Record.ExceptionAsync(() => server.AuthenticateAsServerAsync(certificate));

        var error = await Record.ExceptionAsync(() => client.AuthenticateAsClientAsync("localhost"));
        tcp.Close();
        await serving;

        Assert.StartsWith("the certificate is not trusted: it has changed", ErrorText.Of(error!));
    }

    [Fact]
    public void Each_mistake_in_a_PEM_file_has_its_own_message()
    {
        using var own = NewCertificate();
        using var other = NewCertificate();
        using var key = own.GetECDsaPrivateKey()!;
        var encryption = new PbeParameters(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1);

        Assert.Contains("key is missing", LoadError(own.ExportCertificatePem()));
        Assert.Contains("does not belong", LoadError(other.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem()));
        Assert.Contains(
            "wrong order",
            LoadError(other.ExportCertificatePem(), own.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem())
        );
        Assert.Contains(
            "key is encrypted",
            LoadError(own.ExportCertificatePem(), key.ExportEncryptedPkcs8PrivateKeyPem("secret", encryption))
        );
    }

    [Fact]
    public void A_login_password_sent_to_WebDAV_gets_a_hint()
    {
        var request = new DefaultHttpContext().Request;
        var error = ClaimRules.AnonymousError.ToException();
        Assert.Equal(error.Message, HttpLogins.Explain(request, error));

        request.Headers.Authorization = $"Basic {Convert.ToBase64String("ann:secret"u8)}";

        Assert.Contains("a password from 'eos password new'", HttpLogins.Explain(request, error));
    }

    [Fact]
    public void Adding_a_user_with_the_name_of_a_system_account_says_so()
    {
        Assert.StartsWith("'backup' is the name of a system account", UserVerbs.ValidateUid("backup", 34, null));
        Assert.Equal("--uid must be between 100 and 1073741823, but is '99'", UserVerbs.ValidateUid("ann", 99, "99"));
        Assert.NotNull(UserVerbs.ValidateUid("ann", null, "x"));
        Assert.Null(UserVerbs.ValidateUid("ann", 100, "100"));
        Assert.Null(UserVerbs.ValidateUid("ann", null, null));
    }

    [Fact]
    public void An_S3_error_hides_the_temporary_name_of_the_upload()
    {
        var error = new EosException(Errno.QuotaExceeded, $"/b/{ObjectNames.Unpublished}{Guid.NewGuid():n}: full");

        Assert.Equal("/b/(upload): full (errc=122)", S3Error.From(error).Message);
    }

    [Fact]
    public async Task The_summary_of_a_sync_gives_the_unit_of_the_copied_size()
    {
        var output = new StringWriter();
        await using var session = new Session(
            new Terminal(output, TextWriter.Null, Stream.Null, Stream.Null, false, false),
            _ => throw new InvalidOperationException("the report needs no connection"),
            new Names("/nonexistent", "/nonexistent")
        );
        using var report = new SyncReport(session, listsChanges: false, isDryRun: false);

        report.Record(SyncAction.Create, "f", 4);
        report.PrintSummary([], (int)report.FirstErrno);

        Assert.Contains("0 failed; 4 B copied", output.ToString());
    }

    private static string TextOf(Action action) => ErrorText.Of(Record.Exception(action)!);

    private static X509Certificate2 NewCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256);
        return request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(100));
    }

    private string LoadError(params string[] blocks)
    {
        File.WriteAllLines(_folder.Of("host.pem"), blocks);
        var settings = new HttpTlsSettings(0, _folder.Of("host.pem"), "", "");
        return Assert
            .Throws<ConfigurationException>(() =>
                new ServerCertificate(settings, SystemClock.Instance, NullLogger.Instance)
            )
            .Message;
    }
}
