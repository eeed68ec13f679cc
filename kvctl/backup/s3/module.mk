$(call library,kvctl/backup/s3,\
    s3_attempt.c s3_client.c s3_content.c s3_credentials.c s3_decryption.c \
    s3_directory.c s3_encryption.c s3_endpoint.c s3_error.c s3_issuers.c \
    s3_link.c s3_listing.c s3_location.c s3_marker.c s3_object.c s3_payload.c \
    s3_process.c s3_profile.c s3_provider.c s3_refusal.c s3_request.c \
    s3_response.c s3_server.c s3_settings.c s3_sign.c s3_sink.c s3_sources.c \
    s3_text.c s3_upload.c s3_xml.c \
    age/age_cipher.c age/age_header.c age/age_key.c age/age_stream.c,\
    common/client,\
    -lcrypto -lexpat -lhttp_parser -ljansson)
$(call unit_tests,kvctl/backup/s3,\
    test_s3_directory test_s3_location test_s3_server test_s3_settings \
    test_s3_sign test_s3_text test_s3_xml \
    age/test_age_key age/test_age_stream)
