using System.Globalization;
using System.Net;
using Eos.Admin;
using Eos.Api;
using Eos.Client;
using Eos.Gateway;
using Eos.Host.Callers;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Golden;

/// <summary>Tests that errors are recognized between this release and earlier ones, in both directions.</summary>
public sealed class ReleasedErrorTests
{
    private static readonly OpId Op = OpSource.Fresh().Next();

    private static readonly ReleasedError[] Released =
    [
        .. File.ReadLines(RepositoryFile.Path("Eos.Tests/Golden/released-errors.txt"))
            .Where(line => !line.StartsWith('#'))
            .Select(ReleasedError.Parse),
    ];

    [Fact]
    public void Released_programs_recognize_the_errors_of_this_release()
    {
        var current = CurrentErrors();

        Assert.Equal(Released.Length, current.Length);
        Assert.All(Released.Zip(current), pair =>
        {
            var (released, error) = pair;
            Assert.Equal((released.Reason, released.Why), (error.Reason, error.Why));
            Assert.True(released.Recognizes(error.Text), $"'{error.Text}' was reworded");
        });
    }

    [Fact]
    public void The_errors_of_released_nodes_get_their_reasons() => Assert.All(Released, released =>
        {
            var fromGateway = new Refused(Op, released.Why, released.Message);
            var fromDirectory = new DirectoryProtocol.Refused(default, Op, released.Why, released.Message);
            using var fromDataPort = new HttpResponseMessage(HttpStatusCode.BadRequest);
            fromDataPort.Headers.Add("X-Eos-Errno", $"{(int)released.Why}");

            Assert.Equal(released.Reason, fromGateway.Refusal.Reason);
            Assert.Equal(released.Reason, (fromGateway with { Reason = ErrorReason.Credentials }).Refusal.Reason);
            Assert.Equal(released.Reason, fromDirectory.Refusal.Reason);
            Assert.Equal(released.Reason, PeerPort.ReadReason(fromDataPort, released.Message));
        });

    [Theory]
    [InlineData(Errno.Exists, "/eos/an earlier attempt has stored the file")]
    [InlineData(Errno.Exists, "/eos/a: an earlier attempt has stored the file: file exists")]
    [InlineData(Errno.NoEntry, "/eos/a: an earlier attempt has stored the file")]
    [InlineData(Errno.NoEntry, "/eos/no other disk can take over: no such file or directory")]
    public void A_file_name_is_not_taken_for_a_reason(Errno why, string text) =>
        Assert.Equal(ErrorReason.None, new Refused(Op, why, text).Refusal.Reason);

    [Fact]
    public void Every_reason_crosses_a_gateway_connection_whatever_the_text() =>
        Assert.All(Enum.GetValues<ErrorReason>().Except([ErrorReason.Credentials]), reason =>
        {
            var error = new Refusal(Errno.Busy, "reworded") { Reason = reason };
            var rejection = error with { RejectsCredentials = true };

            Assert.Equal(error, Transmit(Refused.For(Op, error)).Refusal);
            Assert.Equal(rejection, Transmit(Refused.For(Op, rejection)).Refusal);
        });

    [Fact]
    public void Released_clients_get_the_reason_4_for_all_rejected_credentials()
    {
        var refused = Refused.For(Op, ClaimRules.AnonymousError with { RejectsCredentials = true });

        Assert.Equal(4UL, new Wire.FieldReader(Refused.Manifest.Encode(refused)).UInt(4));
    }

    [Fact]
    public void An_unknown_reason_is_passed_on()
    {
        var refused = new Refused(Op, Errno.Busy, "of a later release") { Reason = (ErrorReason)9999 };

        var error = Transmit(refused).Refusal.ToException();

        Assert.Equal((Errno.Busy, "of a later release", 9999), (error.Why, error.Message, (int)error.Reason));
    }

    [Fact]
    public async Task A_reason_reaches_the_client_from_a_data_port_whatever_the_text()
    {
        await using var ports = await DataPorts.StartAsync(2);
        ports.Ports[0].Gate.Admission = _ => new(Errno.Invalid, "reworded") { Reason = ErrorReason.Adler32Mismatch };

        var failure = await Assert.ThrowsAsync<EosException>(() =>
            ports.Client().PutAsync("/eos/dev/f", new MemoryStream(HttpFiles.Bytes(1, 100_000)))
        );

        Assert.Equal(ErrorReason.Adler32Mismatch, failure.Reason);
    }

    [Fact]
    public async Task A_head_passes_on_the_reason_of_another_replica_whatever_the_text()
    {
        await using var ports = await DataPorts.StartAsync(2);
        ports.Ports[1].Gate.Admission = _ => new(Errno.TryAgain, "reworded") { Reason = ErrorReason.DiskBusy };
        using var body = new ByteArrayContent(HttpFiles.Bytes(1, 100_000));

        using var response = await ports.Ports[0].Client.PutAsync(DataPort.Url(ports.Chain(5)), body);

        Assert.Equal(["10"], response.Headers.GetValues("X-Eos-Reason"));
    }

    [Fact]
    public void The_console_knows_the_number_of_its_reason() =>
        Assert.Contains(
            $"export const NEW_READERS = {(int)ErrorReason.NewReaders};",
            File.ReadAllText(RepositoryFile.Path("Eos.Hosting/Http/Console/Pages/api.js"))
        );

    private static Refused Transmit(Refused refused) =>
        (Refused)Refused.Manifest.Decode(Refused.Manifest.Encode(refused));

    /// <summary>Creates each error as the product does, in the order of the golden file.</summary>
    private static Refusal[] CurrentErrors() =>
        [
            OpenWrite.ResentError,
            OpenUpdate.WithoutTakeover(new(Errno.InputOutput, "filesystem 3 has failed")),
            CachedBucket.StaleError,
            RefusalOf(DiskBusy.CreateError(new(2))),
            RefusalOf(ChecksumError()),
            RefusalOf(TreeChangedErrors.NewSnapshot),
            RefusalOf(TreeChangedErrors.NewState(TreeState.Demoted)),
            NewReaders.CreateError(EosPath.Root, "ann"),
            SignedTicket.ExpiredError,
            ClientConnectionHandler.OtherCallerError(),
            ClientConnectionHandler.OtherProtocolError("https"),
            ClaimRules.AnonymousError,
            LoginVerbs.WrongPassword,
            ConsoleSession.EndedError,
            Lineage.Revoked,
            Lineage.Disabled,
            DeletionPause.Refusal,
            DavRules.Locked(new WriteLock("id", 0, IsShared: false, IsDeep: false, "/", "")),
        ];

    private static EosException ChecksumError()
    {
        var checks = new UploadChecks(null, [new(ChecksumType.Adler32, "00000002")]);
        return Assert.Throws<EosException>(() => checks.Compare(0, type => new(type, "00000001"), minSize: 0));
    }

    private static Refusal RefusalOf(EosException error) => new(error.Why, error.Message) { Reason = error.Reason };

    private static Refusal RefusalOf(SystemProtocol.Refused answer) =>
        new(answer.Why, answer.Text) { Reason = answer.Reason };

    private sealed record ReleasedError(ErrorReason Reason, Errno Why, string Comparison, string Part, string Message)
    {
        public static ReleasedError Parse(string line)
        {
            var columns = line.Split('|');
            var why = (Errno)int.Parse(columns[1], CultureInfo.InvariantCulture);
            return new(Enum.Parse<ErrorReason>(columns[0]), why, columns[2], columns[3], columns[4]);
        }

        public bool Recognizes(string text) =>
            Comparison switch
            {
                "equals" => text == Part,
                "starts" => text.StartsWith(Part, StringComparison.Ordinal),
                "ends" => text.EndsWith(Part, StringComparison.Ordinal),
                "contains" => text.Contains(Part, StringComparison.Ordinal),
                _ => throw new InvalidDataException($"unknown comparison '{Comparison}'"),
            };
    }
}
