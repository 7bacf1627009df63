using System.IO.Pipelines;
using System.Text;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Eos.Api;
using Eos.Host.Http;
using Eos.Kernel;
using Eos.Tests.Support;
using ObjectAttributes = Eos.Api.ObjectAttributes;

namespace Eos.Tests.Properties;

/// <summary>Tests that the S3 parsers round-trip values and reject corrupt input with an S3 error.</summary>
public sealed class S3Properties
{
    private const string Secret = "a secret of forty characters, more or less";

    public static TheoryData<int> SeedRows => [.. Seeds.Range(5)];

    [Theory]
    [MemberData(nameof(SeedRows))]
    public async Task Chunked_bodies_decode_to_their_bytes_and_corrupt_ones_never_yield_other_bytes(int seed)
    {
        var chance = new Random(seed);
        for (var round = 0; round < 200; round++)
        {
            var bytes = new byte[chance.Next(300)];
            chance.NextBytes(bytes);
            var sum = Convert.ToBase64String(System.Security.Cryptography.SHA1.HashData(bytes));
            byte[] body =
            [
                .. bytes
                    .Chunk(chance.Next(1, 100))
                    .SelectMany(chunk =>
                        (byte[])[.. Encoding.ASCII.GetBytes($"{chunk.Length:x}\r\n"), .. chunk, 13, 10]
                    ),
                .. Encoding.ASCII.GetBytes($"0\r\nx-amz-checksum-sha1:{sum}\r\n\r\n"),
            ];

            Assert.Equal(bytes, await DecodeAsync(body, bytes.Length, chance));
            Assert.Equal(
                bytes,
                await OrRefusedAsync(() => DecodeAsync(Fuzz.Damage(body, chance), bytes.Length, chance)) ?? bytes
            );
        }
    }

    [Theory]
    [MemberData(nameof(SeedRows))]
    public async Task A_presigned_URL_is_valid_only_for_its_own_request(int seed)
    {
        var chance = new Random(seed);
        using var sdk = new AmazonS3Client(
            new BasicAWSCredentials("ID", Secret),
            new AmazonS3Config { ServiceURL = "http://h:1", ForcePathStyle = true }
        );
        for (var round = 0; round < 100; round++)
        {
            var key =
                "k"
                + string.Concat(
                    chance.GetItems(["a", " ", "+", "%2F", "/x", "?", "&", ";", "\u00e4", "a\u0308", "~", "*"], 4)
                );
            var wanted = new GetPreSignedUrlRequest
            {
                BucketName = "bucket",
                Key = key,
                Expires = DateTime.UtcNow.AddHours(1),
                Protocol = Protocol.HTTP,
            };
            var target = (await sdk.GetPreSignedURLAsync(wanted))["http://h:1".Length..];

            Assert.Equal(key, (await CheckedAsync("GET", target))?.Key);
            Assert.Null(await OrRefusedAsync(() => CheckedAsync("PUT", target)));
            Assert.Null(await OrRefusedAsync(() => CheckedAsync("GET", target + "&acl")));
            Assert.Null(await OrRefusedAsync(() => CheckedAsync("GET", target, ("x-amz-copy-source", "b/k"))));
            Assert.Equal(
                key,
                (await OrRefusedAsync(() => CheckedAsync("GET", Fuzz.Damage(target, chance))))?.Key ?? key
            );
        }
    }

    [Theory]
    [MemberData(nameof(SeedRows))]
    public async Task Corrupt_signatures_policies_rules_and_attributes_are_parsed_or_rejected(int seed)
    {
        var chance = new Random(seed);
        var now = DateTimeOffset.UtcNow;
        string Damaged(string text) => Fuzz.Damage(text, chance);
        var policy =
            """{"expiration":"2200-01-01T00:00:00Z","conditions":[{"bucket":"b"},"""
            + """["starts-with","$key","a"],["content-length-range",1,9]]}""";
        var fields = new Dictionary<string, string> { ["bucket"] = "b", ["key"] = "ab" };
        const string rule =
            "<Rule><Status>Enabled</Status><Filter><Prefix>a</Prefix></Filter>"
            + "<Expiration><Days>36500</Days></Expiration></Rule>";
        var file = (FileRecord)Samples.Of(typeof(FileRecord), chance);
        Assert.Equal((1, 9), FormPolicy.Check(Base64(policy), fields, now));
        for (var round = 0; round < 300; round++)
        {
            (string, string)[] others = [("x-amz-date", $"{now:yyyyMMdd'T'HHmmss'Z'}"), ("x-amz-content-sha256", "x")];
            var v4 =
                $"AWS4-HMAC-SHA256 Credential=ID/{now:yyyyMMdd}/r/s3/aws4_request, "
                + "SignedHeaders=host;x-amz-date, Signature=1";
            Assert.Null(
                await OrRefusedAsync(() => CheckedAsync("GET", "/b/k", [("authorization", Damaged(v4)), .. others]))
            );
            Assert.Null(
                await OrRefusedAsync(() =>
                    CheckedAsync("GET", "/b/k", [("authorization", Damaged("AWS ID:abc=")), .. others])
                )
            );
            Assert.Null(
                await OrRefusedAsync(() =>
                    CheckedAsync("GET", Damaged("/b/k?AWSAccessKeyId=ID&Expires=9999999999&Signature=a"))
                )
            );
            await ReadOrRefusedAsync(() => FormPolicy.Check(Base64(Damaged(policy)), fields, now));
            await ReadOrRefusedAsync(() =>
                ExpiryRule
                    .ParseStored(Damaged($"<{ExpiryRule.Root}>{rule}</{ExpiryRule.Root}>"))
                    .Rules.Select(one => one.EndOf("a", file))
                    .ToList()
            );
            await ReadOrRefusedAsync(() =>
                GrantList.FromHeaders(
                    new Dictionary<string, string> { ["x-amz-grant-read"] = Damaged("id=\"12\", id=7") },
                    1,
                    1
                )
            );
            await ReadOrRefusedAsync(() => TagList.Of(Damaged("a=b%20c&d=")));
            await ReadOrRefusedAsync(() => ObjectLock.Xml(Damaged("GOVERNANCE,Years,10")));
            Assert.All(GrantList.Parse(Damaged("AllUsers:READ,12:FULL_CONTROL"), 1).Grants, grant =>
                Assert.True(Enum.IsDefined(grant.Right))
            );
            Assert.InRange(
                Retention
                    .Of(
                        new Dictionary<string, string>
                        {
                            [ObjectAttributes.Retention] = Damaged("COMPLIANCE,253402300799999"),
                        }
                    )
                    ?.End.Year
                    ?? 1,
                1,
                9999
            );
        }
    }

    [Theory]
    [MemberData(nameof(SeedRows))]
    public void Tags_and_part_sizes_round_trip(int seed)
    {
        var chance = new Random(seed);
        var file = (FileRecord)Samples.Of(typeof(FileRecord), chance);
        for (var round = 0; round < 200; round++)
        {
            var (key, value) = ("k" + Fuzz.Damage("a+b c", chance), Fuzz.Damage("a=&b", chance));
            Assert.Equal(
                [(key, value)],
                ObjectAttributes.ParseTags(TagList.Of($"{Uri.EscapeDataString(key)}={Uri.EscapeDataString(value)}"))
            );

            var sizes = chance.GetItems([0L, 5 << 20, 5L << 30], chance.Next(1, 9));
            FileRecord With(string parts) =>
                file with
                {
                    Content = file.Content with { Size = (ulong)sizes.Sum() },
                    Attributes = file.Attributes.SetItem(ObjectAttributes.Parts, parts),
                };
            Assert.Equal(sizes, PartSizes.Of(With(PartSizes.Text(sizes))));
            Assert.Contains(
                PartSizes.Of(With(Fuzz.Damage(PartSizes.Text(sizes), chance))).Sum(),
                (long[])[0, sizes.Sum()]
            );
        }
    }

    [Theory]
    [InlineData("CRC32", "y/Q5Jg==")]
    [InlineData("CRC32C", "4waSgw==")]
    [InlineData("CRC64NVME", "rosUhgp5mIg=")]
    public void The_CRC_of_an_object_is_computed_from_the_CRCs_of_its_parts(string kind, string ofAllDigits)
    {
        var sum = ObjectChecksum.ForParts(kind, "FULL_OBJECT")!;
        for (var cut = 0; cut <= 9; cut++)
        {
            var parts = new[] { "123456789"[..cut], "123456789"[cut..] }.Select(part =>
                (
                    Convert.FromHexString(ChecksumStream.Compute(sum.Algorithm, Encoding.ASCII.GetBytes(part)).Hex),
                    (long)part.Length
                )
            );
            Assert.Equal(ofAllDigits, sum.Combine([.. parts]).Value);
        }
    }

    [Theory]
    [InlineData("photos.s3.example.org:8003", "/a/b", "photos", "a/b")]
    [InlineData("s3.example.org", "/photos//a+b%2B", "photos", "/a+b+")]
    [InlineData("127.0.0.1:8003", "/photos/", "photos", "")]
    public void The_bucket_is_taken_from_the_host_or_from_the_path(
        string host,
        string target,
        string bucket,
        string key
    )
    {
        var request = new S3Request("GET", target, [("Host", host)], ["s3.example.org", "example.org"]);

        Assert.Equal((bucket, key), (request.Bucket, request.Key));
    }

    [Theory]
    [InlineData("events=a&events=b")]
    [InlineData("events=b&events=a")]
    public async Task A_list_may_be_signed_sorted_or_in_the_order_sent(string signedQuery)
    {
        var time = DateTimeOffset.UtcNow;
        var date = time.UtcDateTime.ToString(SignatureV4.DateForm, System.Globalization.CultureInfo.InvariantCulture);
        var scope = $"{date[..8]}/us-east-1/s3/aws4_request";
        var canonical =
            $"GET\n/b\n{signedQuery}\nhost:h:1\nx-amz-date:{date}\n\nhost;x-amz-date\n{SignatureV4.Unsigned}";
        var hash = Convert.ToHexStringLower(
            System.Security.Cryptography.SHA256.HashData(Encoding.UTF8.GetBytes(canonical))
        );
        var key = SignatureV4.Create($"id/{scope}", time, "").KeyOf(Secret);
        var signature = SignatureV4.Sign(key, $"{SignatureV4.Algorithm}\n{date}\n{scope}\n{hash}");

        var request = await CheckedAsync(
            "GET",
            "/b?events=b&events=a",
            ("x-amz-date", date),
            ("x-amz-content-sha256", SignatureV4.Unsigned),
            (
                "authorization",
                $"{SignatureV4.Algorithm} Credential=id/{scope},SignedHeaders=host;x-amz-date,Signature={signature}"
            )
        );

        Assert.Equal("b,a", request!.Query("events"));
    }

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    /// <summary>Verifies a request's signature and returns the request, or null if it is not signed.</summary>
    private static async Task<S3Request?> CheckedAsync(string method, string target, params (string, string)[] headers)
    {
        var request = new S3Request(method, target, [("host", "h:1"), .. headers], []);
        return
            await Signer.CheckAsync(request, DateTimeOffset.UtcNow, _ => new(new AccessKey(Secret, default, 1))) is null
            ? null
            : request;
    }

    private static async Task<byte[]?> DecodeAsync(byte[] body, int length, Random chance)
    {
        var pieces = new StreamPipeReaderOptions(bufferSize: chance.Next(1, 64), minimumReadSize: 1);
        var chunks = new AwsChunks(PipeReader.Create(new MemoryStream(body), pieces), null);
        var terms = PayloadOptions.Of(new Dictionary<string, string> { ["x-amz-trailer"] = "x-amz-checksum-sha1" });
        await using var payload = new Payload(chunks, terms with { Length = length, Trailers = chunks.Trailers });
        var bytes = new MemoryStream();
        await payload.CopyToAsync(bytes);
        return bytes.ToArray();
    }

    private static Task ReadOrRefusedAsync(Func<object?> read) => OrRefusedAsync(() => Task.FromResult(read()));

    /// <summary>Returns null if <c>read</c> fails with a client error or 501. Other errors fail the test.</summary>
    private static async Task<T?> OrRefusedAsync<T>(Func<Task<T?>> read)
        where T : class
    {
        try
        {
            return await read();
        }
        catch (Exception failure)
            when ((failure is EosException refusal ? S3Error.From(refusal) : failure)
                    is S3Error { Status: < 500 or 501 }
            )
        {
            return null;
        }
    }
}
